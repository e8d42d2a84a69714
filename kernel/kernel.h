/* This is the public interface of the kernel. Code outside kernel/ includes only this header. */
#ifndef OCTO_KERNEL_KERNEL_H
#define OCTO_KERNEL_KERNEL_H

#include "kernel/adopt.h"
#include "kernel/base.h"
#include "kernel/config.h"
#include "kernel/event.h"
#include "kernel/format.h"
#include "kernel/kv_calls.h"
#include "kernel/limits.h"
#include "kernel/machine.h"
#include "kernel/members.h"
#include "kernel/memory.h"
#include "kernel/node.h"
#include "kernel/rpc/rpc.h"
#include "kernel/trace.h"
#include "kernel/transport.h"
#include "kernel/wire/wire.h"

#endif
