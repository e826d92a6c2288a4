# Writes descriptors.bin of the current folder as descriptors.cc.
file(READ descriptors.bin digits HEX)
string(REGEX REPLACE "(..)" "\\\\x\\1" escaped "${digits}")
file(WRITE descriptors.cc "#include \"network/etcd/descriptors.h\"
std::string_view plumbline::etcd_descriptors() {
  using namespace std::string_view_literals;
  return \"${escaped}\"sv;
}
")
