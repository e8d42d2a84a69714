# Needs Octo's libraries. If pkg-config does not find them, set PKG_CONFIG_PATH.
CFLAGS ?= -O2 -g -Wall -Wextra

# EDIT: add your sources.
engine: engine.c
	flags=$$(pkg-config --cflags --libs octo-farm) && $(CC) -std=c23 $(CFLAGS) $^ $$flags -o $@
