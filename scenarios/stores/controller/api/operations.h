#pragma once

#include <string>
#include <vector>

#include "scenarios/stores/controller/api/caller.h"

// Each operation draws its requests, and judges their answers.
namespace plumbline::scenarios::api {

// writes.cc
void write_key(Caller& caller);
void write_batch(Caller& caller);
void write_many_keys(Caller& caller);
void open_session(Caller& caller);
void repeat_old_write(Caller& caller);
void end_session_of_cache(Caller& caller);
void change_token(Caller& caller);
// Puts and deletes with the conditions that a batch can have.
std::vector<namespaces::Item> draw_items(Caller& caller, const std::string& space);
// True: it has succeeded.
bool write_as_administrator(Caller& caller, const std::string& space, namespaces::Item item);

// reads.cc
void read_key(Caller& caller);
void read_by_grpc_over_http1(Caller& caller);
void list_keys(Caller& caller);
void read_history(Caller& caller);
// All entries of the claim's namespace.
void list_all(Caller& caller, const Claim& claim);

// overviews.cc
void read_usage(Caller& caller);
void list_spaces(Caller& caller);
void list_tokens(Caller& caller);
void download_backup(Caller& caller);

// odd_requests.cc
void send_invalid_request(Caller& caller);
void send_as_page(Caller& caller);
void send_as_operator(Caller& caller);
inline constexpr const char* kListedOrigin = "https://listed.example";

// streams.cc. The caller counts as served once it has received a heartbeat.
void follow_stream(Caller& caller, Duration time);

}  // namespace plumbline::scenarios::api
