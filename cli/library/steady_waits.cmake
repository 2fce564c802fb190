# A libstdc++ that was configured with a glibc before 2.30, such as conda-forge's, times the waits
# of condition variables by the date. A clock that is set back would then lengthen them by as much.
# The definition makes its headers use the steady clock.
include(CheckCXXSymbolExists)
check_cxx_symbol_exists(pthread_cond_clockwait pthread.h ANCHOR_HAS_STEADY_WAITS)
set(anchor_steady_waits $<$<BOOL:${ANCHOR_HAS_STEADY_WAITS}>:_GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT=1>)
