#define container_of(at, type, member) ((type *)(at))
