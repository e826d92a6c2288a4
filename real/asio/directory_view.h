#pragma once

#include <memory>
#include <string>

#include "nodes/service/directory/start.h"

namespace plumbline::real {

// A data directory for the functions of nodes/service/directory, before the node has a world.
class DirectoryView {
 public:
  // Creates and locks nothing. Errors: kNotFound; those of the disk.
  static Result<DirectoryView> open(const std::string& path,
                                    directory::ReadLogOwner read_log_owner);

  directory::Place place() const;

 private:
  struct Parts;
  std::shared_ptr<Parts> parts_;
};

}  // namespace plumbline::real
