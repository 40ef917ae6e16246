#define ORDER_OF(at, member) ((struct order *)(void *)((char *)(at)-offsetof(struct order, member)))
