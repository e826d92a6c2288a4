# Writes the forwarding headers of moves.txt into the build's folder `generated`.

function(plumbline_forward former present)
  if(NOT EXISTS ${plumbline_SOURCE_DIR}/${present})
    message(FATAL_ERROR "cmake/moves.txt: there is no ${present}; enter where ${former} is now")
  endif()
  file(CONFIGURE OUTPUT ${plumbline_BINARY_DIR}/generated/${former}
    CONTENT "#pragma once\n\n#include \"${present}\"\n")
endfunction()

block()
  set(table ${CMAKE_CURRENT_LIST_DIR}/moves.txt)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${table})
  file(STRINGS ${table} rows REGEX "^[a-z]")
  foreach(row IN LISTS rows)
    separate_arguments(paths UNIX_COMMAND "${row}")
    list(POP_FRONT paths former present)
    set(folder ${plumbline_SOURCE_DIR}/${present})
    if(IS_DIRECTORY ${folder})
      file(GLOB headers RELATIVE ${folder} ${folder}/*.h)
      foreach(header IN LISTS headers)
        plumbline_forward(${former}/${header} ${present}/${header})
      endforeach()
    else()
      plumbline_forward(${former} ${present})
    endif()
  endforeach()
endblock()

target_include_directories(plumbline_flags SYSTEM INTERFACE
  $<BUILD_INTERFACE:${plumbline_BINARY_DIR}/generated>)
