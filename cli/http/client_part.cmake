# The part of anchor::client that talks to servers. It may use only libcurl and nlohmann-json.
file(GLOB sources RELATIVE ${CMAKE_CURRENT_LIST_DIR}
  CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/*.cc)
anchor_client_part(anchor_client_http ${sources})
