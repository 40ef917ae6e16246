int audit_start(pthread_t *thread) { return pthread_create(thread, NULL, audit_main, NULL); }
