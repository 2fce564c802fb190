# The part of core that anchor::client contains. It may use no library, and no other source file.
anchor_client_part(anchor_client_core base/assert.cc base/text.cc raft/types/successor.cc)
