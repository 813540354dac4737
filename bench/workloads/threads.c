// Eight threads run queries that scan a table of orders and join the matching ones with their customers.
#include <pthread.h>

#include "workload.h"

enum { THREADS = 8, CUSTOMER_BITS = 20, CUSTOMERS = 1 << CUSTOMER_BITS, ORDERS = 5 << 20, MONTHS = 12, REGIONS = 25 };
enum { QUERIES = 24 };

struct customer {
    uint32_t region, discount;
    char name[120];
};

struct order {
    uint32_t customer, month, price;
    char comment[52];
};

struct partition {
    uint32_t number;
    uint64_t revenue[QUERIES][REGIONS];
};

static struct customer *customers;
static struct order *orders;
static pthread_barrier_t barrier;

static void *work(void *argument) {
    struct partition *partition = argument;
    uint32_t number = partition->number;
    uint64_t state = number + 1;
    for (uint32_t i = CUSTOMERS / THREADS * number; i < CUSTOMERS / THREADS * (number + 1); i++) {
        customers[i].region = random_below(&state, REGIONS);
        customers[i].discount = random_below(&state, 30);
        (void)snprintf(customers[i].name, sizeof customers[i].name, "customer %u", i);
    }
    struct order *mine = orders + (size_t)ORDERS / THREADS * number;
    for (uint32_t i = 0; i < ORDERS / THREADS; i++) {
        mine[i].customer = random_popular(&state, CUSTOMER_BITS);
        mine[i].month = random_below(&state, MONTHS);
        mine[i].price = random_below(&state, 100000);
        (void)snprintf(mine[i].comment, sizeof mine[i].comment, "order %u of clerk %u", i, number);
    }
    for (uint32_t query = 0; query < QUERIES; query++) {
        pthread_barrier_wait(&barrier);
        for (uint32_t i = 0; i < ORDERS / THREADS; i++) {
            if (mine[i].month != query % MONTHS) continue;
            const struct customer *customer = &customers[mine[i].customer];
            partition->revenue[query][customer->region] += (uint64_t)mine[i].price * (100 - customer->discount);
        }
    }
    return NULL;
}

int main(void) {
    static struct partition partitions[THREADS];
    pthread_t threads[THREADS];
    customers = allocate(CUSTOMERS, sizeof *customers);
    orders = allocate(ORDERS, sizeof *orders);
    require(pthread_barrier_init(&barrier, NULL, THREADS) == 0, "pthread_barrier_init");
    for (uint32_t i = 0; i < THREADS; i++) {
        partitions[i].number = i;
        require(pthread_create(&threads[i], NULL, work, &partitions[i]) == 0, "pthread_create");
    }
    for (int i = 0; i < THREADS; i++) pthread_join(threads[i], NULL);
    for (int query = 0; query < QUERIES; query++) {
        for (int region = 0; region < REGIONS; region++) {
            uint64_t revenue = 0;
            for (int i = 0; i < THREADS; i++) revenue += partitions[i].revenue[query][region];
            printf("query %d, region %d: %lu\n", query, region, revenue);
        }
    }
    return 0;
}
