"""How much a figure varies between rounds, and whether two figures differ by more than that.

A few rounds reveal little about their distribution, so nothing is assumed about it: the spread is
the range from the lowest round to the highest.
"""

import statistics
from typing import NamedTuple

# The value of a figure in each round, or None where it is unknown.
Series = list[float | None]


class Spread(NamedTuple):
    low: float
    median: float
    high: float
    rounds: int

    @property
    def deviation(self) -> float:
        """How far the farthest round is from the median, in the figure's unit."""
        return max(self.high - self.median, self.median - self.low)


def spread_of(series: Series) -> Spread | None:
    known = [value for value in series if value is not None]
    return Spread(min(known), statistics.median(known), max(known), len(known)) if known else None


def ratio_of(ones: Series, others: Series) -> Spread | None:
    """The quotient of the medians, between the extremes that any two rounds give."""
    one, other = spread_of(ones), spread_of(others)
    if not one or not other or not one.median or not other.median:
        return None
    high = one.high / other.low if other.low else float("inf")
    rounds = min(one.rounds, other.rounds)
    return Spread(one.low / other.high, one.median / other.median, high, rounds)


def within_spread(ones: Series, others: Series) -> bool:
    """Whether their ranges overlap. A single round has no range."""
    ratio = ratio_of(ones, others)
    return ratio is not None and ratio.rounds > 1 and ratio.low <= 1 <= ratio.high
