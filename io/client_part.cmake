# The part of io that anchor::client contains. It may use only nlohmann-json, and the part of core.
anchor_client_part(anchor_client_io net/host_port.cc net/name_cache.cc
  http/http_message.cc http/percent_encoding.cc text/json_fields.cc)
