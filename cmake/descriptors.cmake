# Writes descriptors.bin of the current folder as descriptors.cc, which defines the FUNCTION that
# HEADER declares.
file(READ descriptors.bin digits HEX)
string(REGEX REPLACE "(..)" "\\\\x\\1" escaped "${digits}")
file(WRITE descriptors.cc "#include \"${HEADER}\"
std::string_view plumbline::${FUNCTION}() {
  using namespace std::string_view_literals;
  return \"${escaped}\"sv;
}
")
