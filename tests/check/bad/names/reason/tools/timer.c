void timer_read(struct timespec *now) { clock_gettime(CLOCK_MONOTONIC, now); }
