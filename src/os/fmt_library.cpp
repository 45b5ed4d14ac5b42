// Compiles fmt into the binary, once. Its shared library would cost each node a megabyte, and in
// header-only mode every unit would compile it again.
#ifndef FMT_HEADER_ONLY
#include <fmt/format-inl.h>

// fmt's headers declare these templates extern.
namespace fmt::detail {

template thousands_sep_result<char> thousands_sep_impl<char>(locale_ref);
template char decimal_point_impl<char>(locale_ref);
#if FMT_VERSION >= 100000 && FMT_VERSION < 110100
template void vformat_to<char>(buffer<char>&, string_view, vformat_args<>::type, locale_ref);
#endif

}  // namespace fmt::detail
#endif
