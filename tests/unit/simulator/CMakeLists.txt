ddg_add_tests(sim_tests
  SOURCES checker_test.cpp clock_test.cpp configurations_test.cpp determinism_test.cpp
    graphs_test.cpp holder_search_test.cpp scenario_test.cpp small_worlds_test.cpp world_test.cpp
  LIBS ddg_sim)
ddg_add_tests(cluster_tests
  SOURCES distance_test.cpp next_goose_test.cpp old_copy_test.cpp sim_keeper_test.cpp
    sim_cluster_test.cpp replacing_test.cpp watching_duck_test.cpp wrong_name_test.cpp
  LIBS ddg_cluster)

# sim.NAME LABEL TIMEOUT ARGUMENT...: runs the simulator once.
function(add_sim_test name label timeout)
  add_test(NAME sim.${name} COMMAND duckduckgoose-sim ${ARGN})
  set_tests_properties(sim.${name} PROPERTIES LABELS ${label} TIMEOUT ${timeout})
endfunction()

file(GLOB scenarios CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/scenarios/*.txt)
foreach(scenario IN LISTS scenarios)
  cmake_path(GET scenario STEM name)
  add_sim_test(scenario.${name} quick 120 run ${scenario})
endforeach()

# Sanitizers make the simulator ten times slower, so only the release build checks all graphs.
# scripts/test also runs its large batches of seeds in that build, on all cores.
if(DDG_SANITIZE)
  add_sim_test(stores quick 600 stores --seeds 30 --from 100001)
  add_sim_test(placement quick 600 placement --seeds 6)
  add_sim_test(chaos quick 600 chaos --seeds 300 --from 100001)
  add_sim_test(chaos_names quick 600 chaos --names --seeds 100 --from 100001)
else()
  add_sim_test(stores quick 1800 stores --seeds 500 --from 100001)
  add_sim_test(placement quick 1800 placement --seeds 150)
  add_sim_test(chaos quick 1800 chaos --seeds 2000 --from 100001)
  add_sim_test(chaos_names quick 1800 chaos --names --seeds 600 --from 100001)
endif()
# This seed tries a rollback that a spare could not notice, just before the holder is cut off.
add_sim_test(stores_rollback quick 60 stores --only 208162267)
# In this seed, a runner restarts and releases the lease during a hold of its dead command.
add_sim_test(stores_dead_command quick 60 stores --only 4164005790)
# In this seed, the only runner that knows the token of a lost record is backing off.
add_sim_test(stores_restored_token quick 60 stores --only 4164049752)
# In this seed, the drill for jobs takes a service away from the only voter.
add_sim_test(jobs_single_voter quick 600 nodes --jobs --only 349)
# In this seed, all three machines move while their nodes are dialling the old addresses.
add_sim_test(nodes_all_moved quick 60 nodes --only 936990445)
# In this seed, a lease expires while its runner is dead and the keeper is waiting for a CPU.
add_sim_test(names_stalled_keeper quick 60 nodes --names --only 208227110)
# This seed tries to restore a voter from a backup that lacks its vote in the current term.
add_sim_test(nodes_restored_vote quick 60 nodes --only 936991636)
# In this seed, all voters lose their disks before the last founder has joined the cluster.
add_sim_test(nodes_late_founder quick 60 nodes --only 936993408)
# In this seed, a slow first election lengthens the promise that a restarted voter has to wait out.
add_sim_test(nodes_slow_first_election quick 60 nodes --only 936994489)
# In this seed, a node is replaced while it announces another machine's name.
add_sim_test(nodes_kept_name quick 60 nodes --only 936996731)
# In this seed, a rolling update promotes a new node while its predecessor is still a voter.
add_sim_test(nodes_early_promotion quick 60 nodes --only 937025315)
# In this seed, the keeper's on-duck hook succeeds, and the node's needless second attempt fails.
add_sim_test(nodes_repeated_hook quick 60 nodes --only 937034738)
# In this seed, a watchdog is disarmed at the moment when it would repeat a kill.
add_sim_test(nodes_disarmed_watchdog quick 60 nodes --only 937042513)
# This seed tries to freeze a keeper that has yet to kill the command of its dead runner.
add_sim_test(names_last_keeper quick 60 nodes --names --only 208236806)
# In this seed, an observer of a lost cluster knows a voter only by an address that has changed.
add_sim_test(jobs_stranded_observer quick 600 nodes --jobs --only 104117192)
# In this seed, such an observer is connected to that voter, which has left the cluster.
add_sim_test(nodes_stranded_observer quick 60 nodes --only 945408537)
# In this seed, a founder's machine is wiped while a voter is waiting on a link for it to join.
add_sim_test(nodes_dead_founder quick 60 nodes --only 945003170)
# In this seed, the hello of a replaced node arrives after that of its successor.
add_sim_test(nodes_late_hello quick 60 nodes --only 945090696)
# In this seed, the only voter must be removed while its only possible successor stands aside.
add_sim_test(nodes_unwilling_successor quick 60 nodes --only 945733459)
# In this seed, the last founder exits while the disks of the others are being wiped.
add_sim_test(nodes_exit_during_wipe quick 60 nodes --only 945869605)
# In this seed, a node sends its keeper a message, and then elects itself with a slow save.
add_sim_test(nodes_slow_save_after_beat quick 60 nodes --only 946043966)
# In this seed, a founder creates the cluster while all three host names lead to the wrong machines.
add_sim_test(nodes_rotated_names quick 60 nodes --only 946098372)
# In this seed, two founders' host names are swapped, and then all but one of the disks are lost.
add_sim_test(nodes_swapped_names_lost_disks quick 60 nodes --only 946172179)
# In this seed, a frozen node's vote is late, and the next goose loses power soon afterwards.
add_sim_test(nodes_late_vote_of_frozen_node quick 60 nodes --only 946242891)
# In this seed, the goose cannot retry its on-duck hook because its keeper is frozen, and then dies.
add_sim_test(nodes_aborted_hook_retry quick 60 nodes --only 946378979)
# In this seed, the record of a job's latest run is lost with a voter's disk.
add_sim_test(jobs_lost_record quick 600 nodes --jobs --only 105010405)
# In this seed, a cluster with a job's record grows to three voters, and then loses its goose.
add_sim_test(jobs_new_voters quick 600 nodes --jobs --only 105025377)
# In this seed, all job records are lost, and one machine remembers a time from the lost table.
add_sim_test(jobs_lost_table quick 600 nodes --jobs --only 105072524)
# In this seed, a job is invoked while a power cut is waiting for a runner to finish its step.
add_sim_test(jobs_during_power_cut quick 600 nodes --jobs --only 105075656)
# In this seed, a voter is restored from a backup that lacks the long promise of a slow election.
add_sim_test(names_restored_promise quick 60 nodes --names --only 210072338)
# In this seed, the goose's lease expires while its node is dead and its keeper waits for a CPU.
add_sim_test(nodes_stalled_keeper quick 60 nodes --only 945329519)
# In this seed, a node adopts a name at which it has reached another node before.
add_sim_test(nodes_reused_name quick 60 nodes --only 945337387)
if(DDG_ALL_TESTS AND NOT DDG_SANITIZE)
  add_sim_test(search slow 1800 search --states 250000)
  add_sim_test(graphs slow 600 graphs)
  set_tests_properties(sim.graphs PROPERTIES COST 200)  # the longest test starts first
endif()

# A usage error prints one sentence and exits with code 2.
foreach(usage "chaos --seeds 0" "chaos --frm 1" "stores --only x" "replay x" "graphs --only directed:4096:0" "search --states 0" "search --only x" "run" "fly")
  string(MAKE_C_IDENTIFIER "${usage}" name)
  add_test(NAME sim.refuses.${name}
    COMMAND sh -c "\"$1\" $2; test $? -eq 2" refuses $<TARGET_FILE:duckduckgoose-sim> ${usage})
  set_tests_properties(sim.refuses.${name} PROPERTIES LABELS quick TIMEOUT 60)
endforeach()
