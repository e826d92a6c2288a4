#pragma once

#include <optional>
#include <string>

#include "network/http1/client.h"
#include "network/http1/message.h"

// What the HTTP of nodes and of the discovery has in common.
namespace plumbline::ring {

http1::Response answer_json(std::string text, int status = 200);
// {"message": ...}
http1::Response refuse(int status, const std::string& message);
// That message, or why there is none.
std::string message_in(const http1::Reply& reply);
// Empty if it is missing. The name of a header is in lower case.
std::string header_of(const http1::Request& request, BytesView name);
std::optional<std::string> parameter_of(const http1::Request& request, BytesView name);
// In the header X-Api-Key, or as a bearer token. Each request has an empty key.
bool has_api_key(const http1::Request& request, const std::string& api_key);
// 403 for a request of a web page, and for one without `api_key` unless that is empty.
std::optional<http1::Response> check_access(const http1::Request& request,
                                            const std::string& api_key);

}  // namespace plumbline::ring
