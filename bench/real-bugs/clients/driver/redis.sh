#!/bin/sh
# Redis syncs each write before it replies, so the server itself loses nothing.
exec redis-server --protected-mode no --appendonly yes --appendfsync always --save ''
