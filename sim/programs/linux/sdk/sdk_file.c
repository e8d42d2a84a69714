/* The file to which Antithesis's SDKs write. It is an ordinary file, but the observer gets each
 * line as it is written, so that it does not matter who truncates, overwrites or removes it. */
#include "sim/programs/linux/files/files.h"

void sdk_file_open(struct file *file)
{
    struct computer *const computer = file->computer;
    const struct inode *const inode = file->inode;

    file->reports =
        inode->writable && inode->mount == MOUNT_SDK &&
        directory_find(computer->model, computer->mounts[MOUNT_SDK], LINUX_SDK_NAME) == inode;
}

static void line_pass(struct file *file, bool ended)
{
    struct linux_model *const model = file->computer->model;
    const size_t size = file->line.size;

    file->line.size = 0;
    if (size > 0)
        file->line.bytes[size] = '\0';
    if (!model->world->over)
        model->settings.observer->sdk_line(model->world, file->computer->number,
                                           size > 0 ? file->line.bytes : "", size, ended);
}

/* Each open file has its own unfinished line, so the lines of two writers do not mix. */
void sdk_file_write(struct file *file, const struct transfer *transfer)
{
    for (size_t i = 0; file->reports && i < transfer->size; i++) {
        if (transfer->bytes[i] == '\n')
            line_pass(file, true);
        else if (!line_append(transfer->thread, &file->line, (char)transfer->bytes[i]))
            return;
    }
}

void sdk_file_close(struct file *file)
{
    if (file->line.size > 0)
        line_pass(file, false);
    model_free(file->computer->model, file->line.bytes);
}
