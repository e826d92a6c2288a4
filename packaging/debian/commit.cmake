# Read by cpack. The version and all times come from the commit, so two builds of it give the same
# bytes, and apt takes the package of a later commit for an upgrade.

function(describe_commit result)
  execute_process(COMMAND ${CMAKE_COMMAND} -E env TZ=UTC git log -1 ${ARGN}
    WORKING_DIRECTORY ${CPACK_PLUMBLINE_SOURCE_DIR} RESULT_VARIABLE failed
    OUTPUT_VARIABLE text OUTPUT_STRIP_TRAILING_WHITESPACE)
  if(failed)
    message(FATAL_ERROR "${CPACK_PLUMBLINE_SOURCE_DIR} is no git checkout; packages need one")
  endif()
  set(${result} ${text} PARENT_SCOPE)
endfunction()

describe_commit(seconds --format=%ct)
describe_commit(date --format=%cD)
describe_commit(commit --format=%H)
describe_commit(suffix --format=%cd.%h --abbrev=10 --date=format-local:%Y%m%d%H%M%S)
set(ENV{SOURCE_DATE_EPOCH} ${seconds})
set(CPACK_DEBIAN_PACKAGE_VERSION ${CPACK_PACKAGE_VERSION}+git${suffix})

file(WRITE ${CPACK_PLUMBLINE_CHANGELOG}
  "plumbline (${CPACK_DEBIAN_PACKAGE_VERSION}) unstable; urgency=medium\n\n"
  "  * Built from commit ${commit}.\n\n -- ${CPACK_PACKAGE_CONTACT}  ${date}\n")
execute_process(COMMAND gzip -9nf ${CPACK_PLUMBLINE_CHANGELOG} COMMAND_ERROR_IS_FATAL ANY)
