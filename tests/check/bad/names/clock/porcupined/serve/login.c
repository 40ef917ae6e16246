void login_begin(struct timespec *now) { clock_gettime(CLOCK_MONOTONIC, now); }
