#include "real/plumbd/stores/etcd/membership_file.h"

#include <fcntl.h>

#include <cerrno>
#include <cstdio>

#include "nodes/base/crc32c.h"
#include "nodes/base/little_endian.h"
#include "real/asio/posix_error.h"
#include "real/asio/posix_file.h"
#include "real/plumbd/replace_file.h"

namespace plumbline::process {
namespace {

constexpr char kMembershipFile[] = "MEMBERS";
constexpr std::uint32_t kMembershipVersion = 1;
constexpr std::size_t kMembershipBytesMax = 2 << 20;  // 255 members with 16 URLs each need less

}  // namespace

Result<membership::Membership> read_membership(const std::string& directory) {
  const std::string name = directory + "/" + kMembershipFile;
  const int number = ::open(name.c_str(), O_RDONLY | O_CLOEXEC);
  if (number < 0 && (errno == ENOENT || errno == ENOTDIR)) return Errc::kNotFound;
  if (number < 0) return real::disk_error("open " + name, errno);
  Bytes bytes(kMembershipBytesMax, '\0');
  const Result<std::size_t> size = real::read_at(real::Descriptor(number, name), 0, bytes);
  if (!size) return size.error();
  if (*size == 0) return Errc::kNotFound;
  const Error damaged{
      Errc::kInvalid,
      name +
          " is damaged; remove this file, and start the member with the flags of its first start"};
  if (*size <= sizeof(std::uint32_t)) return damaged;
  const auto sum = number_at<std::uint32_t>(bytes, *size - sizeof(std::uint32_t));
  bytes.resize(*size - sizeof(std::uint32_t));
  membership::Membership membership;
  if (sum != crc32c(bytes) || !membership.ParseFromString(bytes)) return damaged;
  if (membership.version() == kMembershipVersion) return membership;
  return Error{Errc::kInvalid, name + " has version " + std::to_string(membership.version()) +
                                   "; start the program that has written it"};
}

Status write_membership(const std::string& directory, membership::Membership membership) {
  membership.set_version(kMembershipVersion);
  Bytes bytes = membership.SerializeAsString();
  append_number(bytes, crc32c(bytes));
  return replace_file(directory, kMembershipFile, bytes);
}

}  // namespace plumbline::process
