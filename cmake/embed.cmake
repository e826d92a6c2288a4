# Writes the source OUTPUT, which defines the FUNCTION that HEADER declares. The function returns
# the contents of the files INPUTS, one after the other.
set(escaped "")
foreach(input IN LISTS INPUTS)
  file(READ ${input} digits HEX)
  string(REGEX REPLACE "(..)" "\\\\x\\1" part "${digits}")
  string(APPEND escaped "${part}")
endforeach()
file(WRITE ${OUTPUT} "#include \"${HEADER}\"
std::string_view plumbline::${FUNCTION}() {
  using namespace std::string_view_literals;
  return \"${escaped}\"sv;
}
")
