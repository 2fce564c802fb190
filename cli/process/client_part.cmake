# The part of this folder that anchor::client contains. It may use no library.
anchor_client_part(anchor_client_process boot_clock.cc)
