"""The report on a sample of mutants, and its comparison with a baseline."""
import collections
import statistics
from collections.abc import Iterable, Iterator

from .results import Result, Results

SLOW_SECONDS = 1.0  # Only mutants that took the baseline longer are compared.
RESOLUTION_SECONDS = 0.001


def geometric_mean(seconds: Iterable[float]) -> float:
    return statistics.geometric_mean(max(value, RESOLUTION_SECONDS) for value in seconds)


def title(result: Result) -> str:
    return f"{result.id} {result.file}:{result.line} ({result.rule} in {result.function})"


def verdict(result: Result) -> str:
    if result.caught_by is None:
        return f"survived {result.seed - 1} seeds"
    return f"caught by {result.caught_by} at seed {result.seed} after {result.seconds:.2f} s"


def row(name: str, group: list[Result], harmless: dict[str, str]) -> str:
    times = [result.seconds for result in group if result.caught_by]
    excused = sum(not result.caught_by and result.id in harmless for result in group)
    share = f"{100 * len(times) / (len(group) - excused):.1f}%" if len(group) > excused else "-"
    mean, worst = (f"{geometric_mean(times):.2f}", f"{max(times):.2f}") if times else ("-", "-")
    return f"{name:<36} {len(group):>7} {excused:>8} {len(times):>6} {share:>6} {mean:>9} {worst:>7}"


def table(key: str, results: list[Result], harmless: dict[str, str]) -> Iterator[str]:
    yield f"{key:<36} mutants harmless caught  share geomean s worst s"
    for name in sorted({getattr(result, key) for result in results}):
        yield row(name, [result for result in results if getattr(result, key) == name], harmless)


def counts(words: Iterable[str]) -> str:
    return ", ".join(f"{word} {count}" for word, count in collections.Counter(sorted(words)).most_common()) or "none"


def report(results: Results, harmless: dict[str, str]) -> Iterator[str]:
    ordered = sorted(results.mutants.values(), key=lambda result: (result.file, result.line, result.id))
    for result in ordered:
        if not result.caught_by:
            yield f"{title(result)} {verdict(result)}"
            yield f"harmless, {harmless[result.id]}\n" if result.id in harmless else result.diff
    yield from table("file", ordered, harmless)
    yield ""
    yield from table("rule", ordered, harmless)
    yield row("all", ordered, harmless)
    yield f"\n{len(ordered)} of {results.planned} mutants hunted, for up to {results.settings.cpu_seconds:g} CPU s each"
    yield f"caught by: {counts(result.caught_by for result in ordered if result.caught_by)}"
    yield f"replaced: {counts(results.replaced.values())}"
    for result in ordered:
        if result.caught_by and result.id in harmless:
            yield f"warning: {title(result)} is listed as harmless, but was {verdict(result)}"
    for seed in sorted({seed for result in ordered for seed in result.clean_failures}):
        yield f"warning: seed {seed} was not counted, because the clean program fails it or is near a limit"


def ratio(pairs: list[tuple[float, float]]) -> str:
    if not pairs:
        return "no mutants"
    old, new = (geometric_mean(times) for times in zip(*pairs))
    return f"{old:.2f} s -> {new:.2f} s, ratio {new / old:.3f} (n = {len(pairs)})"


def comparison(results: Results, baseline: Results) -> Iterator[str]:
    """Compares the mutants that both have, under the lower of their two CPU limits."""
    limit = min(results.settings.cpu_seconds, baseline.settings.cpu_seconds)
    times = {name: (min(baseline.mutants[name].seconds, limit), min(result.seconds, limit))
             for name, result in sorted(results.mutants.items()) if name in baseline.mutants}
    slow = [(old, new) for old, new in times.values() if old > SLOW_SECONDS and min(old, new) < limit]
    yield f"\n{len(times)} of these {len(results.mutants)} mutants are among the baseline's {len(baseline.mutants)}"
    yield (f"caught within {limit:g} s: {sum(old < limit for old, _ in times.values())} -> "
           f"{sum(new < limit for _, new in times.values())}")
    yield f"geometric mean of the CPU time, where the baseline took more than {SLOW_SECONDS:g} s:"
    yield f"  caught by the baseline: {ratio([(old, new) for old, new in slow if old < limit])}"
    yield f"  caught by either:       {ratio(slow)}"
    for name, (old, new) in times.items():
        if (old < limit) != (new < limit):
            yield f"{'newly' if new < limit else 'no longer'} caught: {title(results.mutants[name])}"
    for name in ("compiler", "hang_seconds", "memory_mib"):
        theirs, ours = getattr(baseline.settings, name), getattr(results.settings, name)
        if theirs != ours:
            yield f"warning: the baseline's {name} is {theirs}, not {ours}"
