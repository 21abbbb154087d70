"""What a person reads of a run."""


def table(head, rows):
    lines = ["| " + " | ".join(head) + " |", "|" + "---|" * len(head)]
    lines += ["| " + " | ".join(str(cell) for cell in row) + " |" for row in rows]
    return "\n".join(lines) + "\n"


def shown(found, limit=30):
    lines = [f"- {at_s:.3f} s: {text}" for at_s, text in found[:limit]]
    if len(found) > limit:
        lines.append(f"- ... and {len(found) - limit} more")
    return "\n".join(lines or ["None."]) + "\n"


def faults(verdict):
    kinds = sorted(verdict["injected"])
    rows = [(kind, verdict["injected"][kind], verdict["healed"].get(kind, 0)) for kind in kinds]
    return table(("Fault", "injected", "made good"), rows)


def numbers(verdict):
    wait = verdict["wait_ms"]
    writes = verdict["writes"]
    ways = ", ".join(f"{count} {way}" for way, count in verdict["ways"].items())
    refusals = ", ".join(f"{count} {name}" for name, count in verdict["refusals"].items())
    stalls = verdict["stall_each_ms"].items()
    each = ", ".join(f"{name.split(':')[-1]} {ms:.0f} ms" for name, ms in stalls)
    rate = verdict["grants"] / verdict["seconds"]
    rows = [
        ("Seconds", f"{verdict['seconds']:.1f}"),
        ("Grants", f"{verdict['grants']} ({rate:.1f} a second); {ways}"),
        ("Looks at a held lease, each with an act", verdict["acts"]),
        ("Leases that ran out while their client was stopped", verdict["slept"]),
        ("Attempts and waits that came to nothing", refusals or "none"),
        ("Waits", f"{verdict['waits']}; median {wait['median']:.1f} ms, 99 % {wait['p99']:.0f} ms, "
                  f"longest {wait['max']:.0f} ms"),
        ("A wait ended after its deadline by at most", f"{verdict['late_max_ms']:.0f} ms"),
        ("Longest time without a grant", f"{verdict['stall_ms']:.0f} ms; by resource: {each}"),
        ("Overlaps and other violations", len(verdict["violations"])),
        ("Overlaps that nodes which forgot explain", len(verdict["excused"])),
        ("Fencing tokens compared with the one before", verdict["tokens_compared"]),
        ("Writes of holders: taken, refused",
         f"{writes.get('holder ok', 0)}, {writes.get('holder refused', 0)}"),
        ("Stale writes: refused, taken (nobody newer had written)",
         f"{writes.get('stale refused', 0)}, {writes.get('stale ok', 0)}"),
        ("Keys left behind", verdict["left"]),
        ("Client processes, restarts included", len(verdict["clients"])),
    ]
    return table(("What", ""), rows)


def markdown(scenario, verdict, conditions):
    return f"""# Chaos, {scenario}: {'VIOLATED' if verdict['violations'] else 'held'}

{conditions}

{numbers(verdict)}
## Violations

{shown(verdict['violations'])}
## Overlaps that nodes which forgot explain

Every node that voted for both leases had lost the first one's key, by a fault that no lease
survives, before it voted for the second.

{shown(verdict['excused'])}
## Faults

{faults(verdict)}"""


def write(directory, scenario, verdict, conditions):
    text = markdown(scenario, verdict, conditions)
    (directory / "README.md").write_text(text, encoding="utf-8")
