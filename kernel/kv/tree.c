#include "kernel/kv/tree.h"

static kv_at *child(struct kv_node *node, bool right)
{
    return right ? &node->right : &node->left;
}

static enum kv_tilt tilt_to(bool right)
{
    return right ? KV_RIGHT : KV_LEFT;
}

static uint32_t weight_of(const struct octo_allocator *allocator, const struct kv_node *node)
{
    if (node->total == 0) /* A tree without weights need not load the children. */
        return 0;
    return node->total - octo_kv_total(allocator, node->left) -
           octo_kv_total(allocator, node->right);
}

/* Rotates the subtree at `link` so that its child on the side `right` becomes its root. */
static void rotate(const struct octo_allocator *allocator, kv_at *link, bool right)
{
    const kv_at at = *link;
    struct kv_node *top = octo_kv_node_edit(allocator, at);
    const kv_at risen_at = *child(top, right);
    struct kv_node *risen = octo_kv_node_edit(allocator, risen_at);
    const uint32_t weight = weight_of(allocator, top);

    *child(top, right) = *child(risen, !right);
    *child(risen, !right) = at;
    risen->total = top->total;
    if (top->total != 0)
        top->total =
            weight + octo_kv_total(allocator, top->left) + octo_kv_total(allocator, top->right);
    *link = risen_at;
}

/* Rebalances the subtree at `link`, which is too high by one on the side `right`. Returns true if
 * its height has decreased. */
static bool balance(const struct octo_allocator *allocator, kv_at *link, bool right)
{
    struct kv_node *top = octo_kv_node_edit(allocator, *link);
    struct kv_node *high = octo_kv_node_edit(allocator, *child(top, right));

    if (high->tilt != tilt_to(!right)) {
        const bool lower = high->tilt != KV_EVEN; /* it is even only after a removal */
        top->tilt = lower ? KV_EVEN : tilt_to(right) & 3u;
        high->tilt = lower ? KV_EVEN : tilt_to(!right) & 3u;
        rotate(allocator, link, right);
        return lower;
    }
    const struct kv_node *middle = octo_kv_node_at(allocator, *child(high, !right));
    const uint32_t tilt = middle->tilt;
    top->tilt = tilt == tilt_to(right) ? tilt_to(!right) & 3u : KV_EVEN;
    high->tilt = tilt == tilt_to(!right) ? tilt_to(right) & 3u : KV_EVEN;
    rotate(allocator, child(top, right), !right);
    rotate(allocator, link, right);
    octo_kv_node_edit(allocator, *link)->tilt = KV_EVEN;
    return true;
}

/* Returns the link at a depth of the path, for writing. */
static kv_at *link_edit(const struct octo_allocator *allocator, const struct kv_path *path,
                        uint32_t depth)
{
    if (depth == 0)
        return path->root;
    return child(octo_kv_node_edit(allocator, *path->links[depth - 1]), path->right[depth - 1]);
}

/* Adds delta, modulo 2^32, to the nodes from depth `from` on that are above the path's end. */
static void totals_add(const struct octo_allocator *allocator, const struct kv_path *path,
                       uint32_t from, uint32_t delta)
{
    for (uint32_t i = from; delta != 0 && i < path->depth; i++)
        octo_kv_node_edit(allocator, *path->links[i])->total += delta;
}

OCTO_FLAT void octo_kv_tree_enter(const struct octo_allocator *allocator, struct kv_path *path,
                                  kv_at at, uint32_t weight)
{
    struct kv_node *node = octo_kv_node_edit(allocator, at);

    octo_assert(octo_kv_path_at(path) == 0);
    node->left = 0;
    node->right = 0;
    node->tilt = KV_EVEN;
    node->total = weight;
    *link_edit(allocator, path, path->depth) = at;
    totals_add(allocator, path, 0, weight);
    for (uint32_t i = path->depth; i-- > 0;) {
        struct kv_node *above = octo_kv_node_edit(allocator, *path->links[i]);
        const enum kv_tilt grown = tilt_to(path->right[i]);
        if (above->tilt == KV_EVEN) {
            above->tilt = grown & 3u;
            continue;
        }
        path->depth = i;
        if (above->tilt == grown)
            balance(allocator, link_edit(allocator, path, i), path->right[i]);
        else
            above->tilt = KV_EVEN;
        return;
    }
}

/* Replaces the node at the end of the path with its successor, the least node of its right subtree.
 * The path then ends where the successor was. */
static void replace_by_next(const struct octo_allocator *allocator, struct kv_path *path)
{
    const uint32_t depth = path->depth;
    const struct kv_node *gone = octo_kv_node_at(allocator, octo_kv_path_at(path));
    const uint32_t weight = weight_of(allocator, gone);

    octo_kv_path_down(allocator, path, true);
    while (octo_kv_node_at(allocator, octo_kv_path_at(path))->left != 0)
        octo_kv_path_down(allocator, path, false);
    const kv_at at = octo_kv_path_at(path);
    struct kv_node *node = octo_kv_node_edit(allocator, at);
    totals_add(allocator, path, depth + 1, -weight_of(allocator, node));
    *link_edit(allocator, path, path->depth) = node->right;
    node->left = gone->left;
    node->right = gone->right;
    node->total = gone->total - weight;
    node->tilt = gone->tilt;
    *link_edit(allocator, path, depth) = at;
    path->links[depth + 1] = &node->right;
}

void octo_kv_tree_leave(const struct octo_allocator *allocator, struct kv_path *path)
{
    const struct kv_node *gone = octo_kv_node_at(allocator, octo_kv_path_at(path));

    totals_add(allocator, path, 0, -weight_of(allocator, gone));
    if (gone->left != 0 && gone->right != 0)
        replace_by_next(allocator, path);
    else
        *link_edit(allocator, path, path->depth) = gone->left != 0 ? gone->left : gone->right;
    for (uint32_t i = path->depth; i-- > 0;) {
        struct kv_node *above = octo_kv_node_edit(allocator, *path->links[i]);
        const enum kv_tilt shrunk = tilt_to(path->right[i]);
        if (above->tilt == KV_EVEN) {
            above->tilt = tilt_to(!path->right[i]) & 3u;
            return;
        }
        if (above->tilt == shrunk)
            above->tilt = KV_EVEN;
        else if (!balance(allocator, link_edit(allocator, path, i), !path->right[i]))
            return;
    }
}

uint32_t octo_kv_tree_height(const struct octo_allocator *allocator, kv_at at)
{
    if (at == 0)
        return 0;
    const struct kv_node *node = octo_kv_node_at(allocator, at);
    const uint32_t left = octo_kv_tree_height(allocator, node->left);
    const uint32_t right = octo_kv_tree_height(allocator, node->right);
    octo_assert(left <= right + 1);
    octo_assert(right <= left + 1);
    octo_assert(node->tilt == (left > right ? KV_LEFT : right > left ? KV_RIGHT : KV_EVEN));
    return 1 + (left > right ? left : right);
}
