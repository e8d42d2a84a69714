"""The report on a sample of mutants, and its comparison with a baseline."""
import collections
import statistics
from collections.abc import Iterable, Iterator

from .results import Outcome, Result, Results
from .trials import SEEDS, SUITES

SLOW_SECONDS = 1.0  # Only mutants that took the baseline longer are compared.
RESOLUTION_SECONDS = 0.001


def geometric_mean(seconds: Iterable[float]) -> float:
    return statistics.geometric_mean(max(value, RESOLUTION_SECONDS) for value in seconds)


def title(result: Result) -> str:
    return f"{result.id} {result.file}:{result.line} ({result.rule} in {result.function})"


def verdict(hunt: str, outcome: Outcome) -> str:
    if outcome.caught_by is not None:
        return f"caught by {outcome.caught_by} at {outcome.where} after {outcome.seconds:.2f} s"
    if outcome.provoked is None:
        return f"survived {outcome.runs} seeds"
    if outcome.runs == 0:
        return "never reached"
    if hunt in SUITES:
        return f"survived {outcome.runs} of them"
    further = f", and survived {outcome.runs - outcome.compared} more" if outcome.runs > outcome.compared else ""
    return (f"provoked in {outcome.provoked} of {outcome.compared} runs{further}" if outcome.provoked else
            f"never provoked in {outcome.compared} runs{further}")


def verdicts(result: Result) -> str:
    return "; ".join(f"{hunt}: {verdict(hunt, outcome)}" for hunt, outcome in result.hunts.items())


def is_harmful(result: Result, harmless: dict[str, str]) -> bool:
    return result.is_caught() or result.id not in harmless


def percent(part: int, whole: int) -> str:
    return f"{100 * part / whole:.1f}%" if whole else "-"


def row(name: str, group: list[Result], harmless: dict[str, str]) -> str:
    """The tables are about the default seeds."""
    times = [result.hunts[SEEDS].seconds for result in group if result.hunts[SEEDS].caught_by]
    harmful = sum(is_harmful(result, harmless) for result in group)
    mean, worst = (f"{geometric_mean(times):.2f}", f"{max(times):.2f}") if times else ("-", "-")
    return (f"{name:<36} {len(group):>7} {len(group) - harmful:>8} {len(times):>6} "
            f"{percent(len(times), harmful):>6} {mean:>9} {worst:>7}")


def table(key: str, results: list[Result], harmless: dict[str, str]) -> Iterator[str]:
    yield f"{key:<36} mutants harmless caught  share geomean s worst s"
    for name in sorted({getattr(result, key) for result in results}):
        yield row(name, [result for result in results if getattr(result, key) == name], harmless)


def counts(words: Iterable[str]) -> str:
    return ", ".join(f"{word} {count}" for word, count in collections.Counter(sorted(words)).most_common()) or "none"


def survivor(result: Result, harmless: dict[str, str]) -> Iterator[str]:
    yield title(result)
    for hunt, outcome in result.hunts.items():
        yield f"  {hunt}: {verdict(hunt, outcome)}"
        yield from (f"    {line}" for line in outcome.difference)
    yield result.diff if is_harmful(result, harmless) else f"harmless, {harmless[result.id]}\n"


def score(name: str, part: int, whole: int) -> str:
    return f"{name:<64} {part:>5} of {whole:>5} {percent(part, whole):>7}"


def scores(results: Results, harmless: dict[str, str]) -> Iterator[str]:
    every = list(results.mutants.values())
    harmful = [result for result in every if is_harmful(result, harmless)]
    seeds = [result.hunts[SEEDS] for result in harmful]
    caught, together = sum(bool(one.caught_by) for one in seeds), sum(result.is_caught() for result in every)
    survivors = [one for one in seeds if not one.caught_by]
    if all(one.provoked is not None for one in survivors):
        provoked, unreached = sum(bool(one.provoked) for one in survivors), sum(one.runs == 0 for one in survivors)
        yield (f"harmful survivors of the default seeds: {provoked} provoked, "
               f"{len(survivors) - provoked - unreached} never provoked, {unreached} never reached")
        yield score("the default seeds catch, of the harmful ones that they provoke", caught, caught + provoked)
    hunter = "a timed farm catches" if results.settings.farm else "the default seeds catch"
    yield score(f"{hunter}, of the harmful mutants", caught, len(harmful))
    yield score(f"{hunter}, of all mutants", caught, len(every))
    for hunt in results.budgets:
        tried = [result.hunts[hunt] for result in harmful if hunt in result.hunts]
        yield score(f"the hunt '{hunt}' catches, of the harmful ones that it got",
                    sum(bool(one.caught_by) for one in tried), len(tried))
    if results.budgets:
        yield score("everything together catches, of the harmful mutants", together, len(harmful))
        yield score("everything together catches, of all mutants", together, len(every))


def report(results: Results, harmless: dict[str, str]) -> Iterator[str]:
    ordered = sorted(results.mutants.values(), key=lambda result: (result.file, result.line, result.id))
    outcomes = [outcome for result in ordered for outcome in result.hunts.values()]
    settings = results.settings
    for result in ordered:
        if not result.hunts[SEEDS].caught_by:
            yield from survivor(result, harmless)
    yield from table("file", ordered, harmless)
    yield ""
    yield from table("rule", ordered, harmless)
    yield row("all", ordered, harmless)
    which = f", with those of the default seeds 1..{settings.seeds} that reach them" if settings.seeds else ""
    yield ""
    yield (f"{results.finished()} of {results.planned} mutants hunted, "
           f"for up to {settings.cpu_seconds:g} CPU s each{which}")
    for hunt, budget in results.budgets.items():
        yield f"the hunt '{hunt}' has {budget}, for {'every mutant' if results.every_hunt else 'the survivors so far'}"
    yield f"caught by: {counts(outcome.caught_by for outcome in outcomes if outcome.caught_by)}"
    yield f"replaced: {counts(results.replaced.values())}"
    for result in ordered:
        if result.is_caught() and result.id in harmless:
            yield f"warning: {title(result)} is listed as harmless, but was caught ({verdicts(result)})"
    for name in sorted({name for outcome in outcomes for name in outcome.left_out}):
        yield f"warning: {name} was not counted, because the clean program fails it or is near a limit"
    yield ""
    yield from scores(results, harmless)


def ratio(pairs: list[tuple[float, float]]) -> str:
    if not pairs:
        return "no mutants"
    old, new = (geometric_mean(times) for times in zip(*pairs))
    return f"{old:.2f} s -> {new:.2f} s, ratio {new / old:.3f} (n = {len(pairs)})"


def comparison(results: Results, baseline: Results) -> Iterator[str]:
    """Compares the default seeds on the mutants that both have, under the lower of their two CPU limits."""
    def seconds(result: Result) -> float:
        return min(result.hunts[SEEDS].seconds, limit) if result.hunts[SEEDS].caught_by else limit

    limit = min(results.settings.cpu_seconds, baseline.settings.cpu_seconds)
    times = {name: (seconds(baseline.mutants[name]), seconds(result))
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
    for name in ("compiler", "hang_seconds", "memory_mib", "seeds", "farm"):
        theirs, ours = getattr(baseline.settings, name), getattr(results.settings, name)
        if theirs != ours:
            yield f"warning: the baseline's {name} is {theirs}, not {ours}"
