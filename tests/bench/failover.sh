# shellcheck shell=bash disable=SC2154  # driver.sh sets the options
# ./dev bench failover [--kills 50] [--clients 8]
#
# Measures how long no write is acknowledged after kill -9 of the leader. The clients write in a
# closed loop, so they may wait for answers from the dead leader. Therefore a probe begins another
# write every 10 ms after the kill. Fails, and keeps the data, if a write is lost or applied twice.

option kills 50
option clients 8
parse_options "$@"
mapfile -t first_level < <(level_options)
bench_failover "$data" "$programs/anchor" "$kills" "$clients" \
  "${first_level[@]}" "${server_options[@]}"
