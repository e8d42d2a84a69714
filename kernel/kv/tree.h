/* Balanced trees of cells. Private to kernel/kv*.c.
 *
 * AVL trees (Adelson-Velsky and Landis 1962): no key is chosen so badly that a way down is longer
 * than 1.45 log2 n. Nobody knows their order but the caller, who goes down a path by comparing;
 * then the tree is changed where the path ends. Every node knows the weight of its subtree.
 */
#ifndef OCTO_KERNEL_KV_TREE_H
#define OCTO_KERNEL_KV_TREE_H

#include "kernel/kv/cells.h"

/* Which subtree is higher, by one. */
enum kv_tilt {
    KV_EVEN = 0,
    KV_LEFT = 1,
    KV_RIGHT = 2,
};

/* There are below 2^29 cells: 1.45 * 29 links, and one for good measure. */
#define KV_PATH_MAX 44u

/* A way down: from the root's link to that of a node, or to an empty one. */
struct kv_path {
    kv_at *root;
    const kv_at *links[KV_PATH_MAX];
    bool right[KV_PATH_MAX]; /* where the way goes on from there */
    uint32_t depth;          /* of the last link */
};

/* octo_kv_node_at is the node in a cell, be it an entry's or an alarm's. */
static inline const struct kv_node *octo_kv_node_at(const struct octo_allocator *allocator,
                                                    kv_at at)
{
    return &octo_kv_entry_at(allocator, at)->node;
}

static inline struct kv_node *octo_kv_node_edit(const struct octo_allocator *allocator, kv_at at)
{
    return &((struct kv_entry *)octo_kv_cell_edit(allocator, at))->node;
}

static inline uint32_t octo_kv_total(const struct octo_allocator *allocator, kv_at at)
{
    return at == 0 ? 0 : octo_kv_node_at(allocator, at)->total;
}

/* octo_kv_link returns the link to a child. It computes the address, because the CPU cannot predict
 * a branch on a hash. */
static inline const kv_at *octo_kv_link(const struct kv_node *node, bool right)
{
    _Static_assert(offsetof(struct kv_node, left) == 0, "the links begin a node");
    return (const kv_at *)((const uint8_t *)node + right * offsetof(struct kv_node, right));
}

/* octo_kv_path_begin stands at the root; octo_kv_path_at is the node where the path ends, 0 if the
 * link is empty; octo_kv_path_down goes on from there. */
static inline void octo_kv_path_begin(struct kv_path *path, kv_at *root)
{
    path->links[0] = path->root = root;
    path->depth = 0;
}

static inline kv_at octo_kv_path_at(const struct kv_path *path)
{
    return *path->links[path->depth];
}

static inline void octo_kv_path_down(const struct octo_allocator *allocator, struct kv_path *path,
                                     bool right)
{
    const struct kv_node *node = octo_kv_node_at(allocator, octo_kv_path_at(path));
    path->right[path->depth] = right;
    path->depth++;
    octo_assert(path->depth < KV_PATH_MAX);
    path->links[path->depth] = octo_kv_link(node, right);
}

/* octo_kv_tree_enter puts a node of some weight at the empty link where the path ends;
 * octo_kv_tree_leave takes out the node where it ends. The path is then used up, except that after
 * entering it leads to the node or an ancestor. */
void octo_kv_tree_enter(const struct octo_allocator *allocator, struct kv_path *path, kv_at at,
                        uint32_t weight);
void octo_kv_tree_leave(const struct octo_allocator *allocator, struct kv_path *path);

/* octo_kv_tree_height walks the subtree at `at`, asserts its balance, and returns its height. */
uint32_t octo_kv_tree_height(const struct octo_allocator *allocator, kv_at at);

#endif
