# ddg_version: the version that binaries, packages and nodes report, such as 0.1.0+20261223.145539.
# The suffix is the time of the last commit (UTC), so it increases with every commit, even in a
# shallow clone, where commits cannot be counted. Debian sorts it after plain 0.1.0, the version of
# every build that predates this file.
set(ddg_version ${PROJECT_VERSION})

set(time "$Format:%ct$")  # `git archive` writes the time here.
set(count 1)
if(NOT time MATCHES "^[0-9]+$" AND EXISTS ${PROJECT_SOURCE_DIR}/.git)
  # Without safe.directory, git refuses to read a user's clone when root builds the package.
  set(git git -C ${PROJECT_SOURCE_DIR} -c safe.directory=*)
  # A rebase creates many commits within one second, so also count the commits in that second.
  execute_process(COMMAND ${git} rev-list --max-count=1000 --no-commit-header --format=%ct HEAD
    COMMAND uniq -c OUTPUT_VARIABLE counted ERROR_QUIET)
  if(counted MATCHES "^ *([0-9]+) ([0-9]+)\n")
    set(count ${CMAKE_MATCH_1})
    set(time ${CMAKE_MATCH_2})
  endif()
  # Every commit changes this file, which makes the next build read the time again.
  execute_process(COMMAND ${git} rev-parse --path-format=absolute --git-path logs/HEAD
    OUTPUT_VARIABLE log OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  if(EXISTS "${log}")
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${log})
  endif()
endif()
if(time MATCHES "^[0-9]+$")
  execute_process(COMMAND date -u -d @${time} +%Y%m%d.%H%M%S
    OUTPUT_VARIABLE time OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  string(APPEND ddg_version +${time})
  if(count GREATER 1)
    string(APPEND ddg_version .${count})
  endif()
endif()
file(CONFIGURE OUTPUT version.txt CONTENT "${ddg_version}\n")  # for scripts/package
