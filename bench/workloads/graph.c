// PageRank and a breadth-first search on a web-like graph: most links stay within a site, the rest go to popular pages.
#include "workload.h"

enum { VERTEX_BITS = 22, VERTICES = 1 << VERTEX_BITS, EDGES = 8 * VERTICES, SITE_VERTICES = 4096, ITERATIONS = 10 };

struct edge {
    uint32_t from, to;
};

// The links to vertex v come from sources[first[v]] up to sources[first[v + 1]].
struct graph {
    uint32_t *first, *sources, *degree;
};

static struct graph build(void) {
    struct edge *edges = allocate(EDGES, sizeof *edges);
    struct graph graph = {allocate(VERTICES + 1, 4), allocate(EDGES, 4), allocate(VERTICES, 4)};
    uint64_t state = 1;
    for (uint32_t i = 0; i < EDGES; i++) {
        uint32_t site = i / 8 / SITE_VERTICES * SITE_VERTICES;
        edges[i].from = site + random_below(&state, SITE_VERTICES);
        edges[i].to = random_below(&state, 16) == 0 ? random_popular(&state, VERTEX_BITS)
                                                    : site + random_below(&state, SITE_VERTICES);
    }
    for (uint32_t i = 0; i < EDGES; i++) {
        graph.first[edges[i].to]++;
        graph.degree[edges[i].from]++;
    }
    for (uint32_t v = 0; v < VERTICES; v++) graph.first[v + 1] += graph.first[v];
    for (uint32_t i = 0; i < EDGES; i++) graph.sources[--graph.first[edges[i].to]] = edges[i].from;
    free(edges);
    return graph;
}

// Returns the vertex with the highest rank.
static uint32_t page_rank(struct graph graph) {
    double *rank = allocate(VERTICES, sizeof *rank);
    double *share = allocate(VERTICES, sizeof *share);
    for (uint32_t v = 0; v < VERTICES; v++) rank[v] = 1;
    for (int iteration = 0; iteration < ITERATIONS; iteration++) {
        for (uint32_t v = 0; v < VERTICES; v++) share[v] = graph.degree[v] == 0 ? 0 : rank[v] / graph.degree[v];
        for (uint32_t v = 0; v < VERTICES; v++) {
            double sum = 0;
            for (uint32_t i = graph.first[v]; i < graph.first[v + 1]; i++) sum += share[graph.sources[i]];
            rank[v] = 0.15 + 0.85 * sum;
        }
    }
    uint32_t best = 0;
    double total = 0;
    for (uint32_t v = 0; v < VERTICES; v++) {
        total += rank[v];
        if (rank[v] > rank[best]) best = v;
    }
    printf("total rank %.6f, highest %.6f at %u\n", total, rank[best], best);
    free(rank);
    free(share);
    return best;
}

// Level by level, each level in the order of the vertices.
static void search(struct graph graph, uint32_t start) {
    uint8_t *level = allocate(VERTICES, 1);
    level[start] = 1;
    for (uint32_t current = 1, found = 1; found > 0; current++) {
        found = 0;
        for (uint32_t v = 0; v < VERTICES; v++) {
            if (level[v] != current) continue;
            for (uint32_t i = graph.first[v]; i < graph.first[v + 1]; i++) {
                if (level[graph.sources[i]] != 0) continue;
                level[graph.sources[i]] = (uint8_t)(current + 1);
                found++;
            }
        }
        printf("distance %u: %u vertices\n", current, found);
    }
    free(level);
}

int main(void) {
    struct graph graph = build();
    search(graph, page_rank(graph));
    free(graph.first);
    free(graph.sources);
    free(graph.degree);
    return 0;
}
