# Runs at the installation. Copies the headers that the file `header_list` names, and all that they
# include, from the first of `header_roots` that has them to `header_folder`.

file(STRINGS ${header_list} wanted REGEX "^[a-z]")
set(listed ${wanted})
if(NOT IS_ABSOLUTE ${header_folder})
  set(header_folder ${CMAKE_INSTALL_PREFIX}/${header_folder})
endif()

while(wanted)
  list(POP_FRONT wanted header)
  if(DEFINED seen_${header})
    continue()
  endif()
  set(seen_${header} ON)
  unset(source)
  find_file(source ${header} PATHS ${header_roots} NO_DEFAULT_PATH NO_CACHE)
  list(FIND listed ${header} place)
  if(source)
    cmake_path(GET header PARENT_PATH parent)
    file(INSTALL ${source} DESTINATION ${header_folder}/${parent})
    file(STRINGS ${source} included REGEX "^#include \"")
    string(REGEX MATCHALL "\"[^\"]+\"" included "${included}")
    string(REPLACE "\"" "" included "${included}")
    list(APPEND wanted ${included})
  elseif(place GREATER -1) # other files belong to libraries, such as Protobuf
    message(FATAL_ERROR "there is no ${header}; correct its path in ${header_list}")
  endif()
endwhile()
