/* Balanced trees of cells. Private to kernel/kv/.
 *
 * These are AVL trees (Adelson-Velsky and Landis 1962), so no choice of keys makes a path longer
 * than 1.45 log2 n. Only the caller knows the order. It descends a path by comparing keys, and the
 * tree is then changed at the end of that path. Every node stores the weight of its subtree. */
#ifndef OCTO_KERNEL_KV_TREE_H
#define OCTO_KERNEL_KV_TREE_H

#include "kernel/kv/cells.h"

/* Which subtree is higher, by one. */
enum kv_tilt {
    KV_EVEN = 0,
    KV_LEFT = 1,
    KV_RIGHT = 2,
};

/* There are fewer than 2^29 cells, so a path has at most 1.45 * 29 links. One more is a margin. */
#define KV_PATH_MAX 44u

/* A path from the root's link down to the link of a node, or to an empty link. */
struct kv_path {
    kv_at *root;
    const kv_at *links[KV_PATH_MAX];
    bool right[KV_PATH_MAX]; /* the direction taken from each link */
    uint32_t depth;          /* of the last link */
};

/* octo_kv_node_at returns the tree node in a cell, whether that is an entry or an alarm. */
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
    static_assert(offsetof(struct kv_node, left) == 0, "the links begin a node");
    return (const kv_at *)((const uint8_t *)node + right * offsetof(struct kv_node, right));
}

/* octo_kv_path_begin starts a path at the root. octo_kv_path_at returns the node at the end of the
 * path, or 0 if the link is empty. octo_kv_path_down extends the path by one link. */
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

/* octo_kv_tree_enter inserts a node with the given weight at the empty link where the path ends.
 * octo_kv_tree_leave removes the node where it ends. The path is then invalid, except that after an
 * insertion it leads to the node or an ancestor. */
void octo_kv_tree_enter(const struct octo_allocator *allocator, struct kv_path *path, kv_at at,
                        uint32_t weight);
void octo_kv_tree_leave(const struct octo_allocator *allocator, struct kv_path *path);

/* octo_kv_tree_height walks the subtree at `at`, asserts its balance, and returns its height. */
uint32_t octo_kv_tree_height(const struct octo_allocator *allocator, kv_at at);

#endif
