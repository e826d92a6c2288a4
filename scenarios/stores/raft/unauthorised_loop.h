#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "network/wire/messages.pb.h"
#include "scenarios/workload/choosing_loop.h"

namespace plumbline::scenarios {

// Calls the methods of one member without the right to do so. In the history, the key is the name
// of a token, and each call that the member has obeyed is a successful write. checker/namespaces
// refuses such a write without a grant, or after a revocation.
class UnauthorisedLoop : public ChoosingLoop {
 public:
  explicit UnauthorisedLoop(ClientContext context);

 protected:
  struct Token {
    std::string name;
    std::string secret;  // empty: the call has none
  };
  struct Method {
    std::string name;
    // False if the member refuses the caller, or does not answer.
    std::function<bool(Yield&, const std::string& secret)> is_obeyed;
  };

  // Grants a right to a new token of this name, uses it, and revokes it. Returns the tokens that
  // server() must refuse from now on, also after a restart. None: the store has not answered.
  virtual std::vector<Token> grant_and_revoke(Yield& yield, const std::string& name) = 0;

  virtual const Server& server() const;
  // Each records `call`, and returns its result: whether it has succeeded.
  bool record_grant(const std::string& token, const std::function<bool()>& call);
  bool record_revocation(const std::string& token, const std::function<bool()>& call);
  bool record_use(const std::string& token, const std::string& method,
                  const std::function<bool()>& call);
  // The requests of `plumbctl`. A refusal is recognised by a word in its text.
  void add_frames(const std::vector<std::string>& refusals);
  wire::ClientReply send_frame(Yield& yield, wire::ClientRequest request);
  // Some rules begin only with it: owners of client ids, and secrets for changes of members.
  bool has_second_protocol(Yield& yield);

  std::vector<Method> methods_;

 private:
  void operate(Yield& yield, std::uint64_t n) override;
  void end(Yield& yield) override;
  bool renew_tokens(Yield& yield, std::uint64_t n);
  void call(Yield& yield, const Method& method, const Token& token);

  std::vector<Token> refused_;
};

}  // namespace plumbline::scenarios
