"""The parts of tools/octo-bugs that build changed programs and hunt generated mutants (docs/internals/mutants.md)."""
