#include <nss.h>

namespace {

/// Makes a static program look up names in /etc/hosts and then by DNS. Without this line libc would
/// follow /etc/nsswitch.conf and load libraries of the system, which may crash because they belong
/// to another libc.
[[maybe_unused]] const int chosen = __nss_configure_lookup("hosts", "files dns");

}  // namespace
