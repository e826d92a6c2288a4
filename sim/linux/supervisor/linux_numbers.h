#pragma once

namespace plumbline::supervisor {

// The archive's old headers lack these. They are the same on x86-64 and arm64.
constexpr long kPidfdOpen = 434;
constexpr long kCloseRange = 436;
constexpr long kOpenat2 = 437;
constexpr long kPidfdGetfd = 438;
constexpr long kFaccessat2 = 439;
constexpr long kEpollPwait2 = 441;
constexpr long kMountSetattr = 442;
constexpr unsigned kResolveNoSymlinks = 4;
constexpr unsigned kResolveInRoot = 16;
constexpr int kIpv6MulticastAll = 29;
constexpr unsigned kMapDroppable = 8;

}  // namespace plumbline::supervisor
