#include "base/ensure.hpp"

#include <cstdio>
#include <cstdlib>

namespace duckduckgoose {

void ensure(bool condition, std::source_location where) {
  if (condition) return;
  std::fprintf(stderr, "%s:%u: broken invariant in %s; please report this bug\n", where.file_name(),
               static_cast<unsigned>(where.line()), where.function_name());
  std::abort();
}

}  // namespace duckduckgoose
