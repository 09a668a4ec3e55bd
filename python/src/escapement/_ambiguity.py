"""Finds unions whose classes can have the same JSON, to warn before a value is refused."""

import itertools

from ._shapes import Array, Choice, Dictionary, Extensible, Record, Scalar, Shape, Text, Union

_MAX_DEPTH = 4  # types may be recursive


def ambiguous_unions(shape: Shape) -> list[str]:
    """Return the names of such unions anywhere in a type."""
    return sorted({s.name for s in shape.reachable() if isinstance(s, Union) and _is_ambiguous(s)})


def _is_ambiguous(union: Union) -> bool:
    pairs = itertools.combinations(union.members_with_classes(), 2)
    return any(a.classes() != b.classes() and _overlap(a, b, _MAX_DEPTH) for a, b in pairs)


def _overlap(a: Shape, b: Shape, depth: int) -> bool:
    """Report whether two types can write the same JSON. Validators are not considered."""
    if a is b or depth == 0:
        return True

    match a, b:
        case (Union() as union, other) | (other, Union() as union):
            return any(_overlap(member, other, depth - 1) for member in union.members)
        case Choice() as first, Choice() as second:
            return any(form in second.forms for form in first.forms)
        case (Choice(), _) | (_, Choice()):  # a constant is the closer fit
            return False
        case Extensible() as one, Extensible() as two:
            return one.always_written == two.always_written and all(
                _overlap(one.fields[name], two.fields[name], depth - 1)
                for name in one.fields.keys() & two.fields.keys()
            )
        case (Array(), Array()) | (Dictionary(), Dictionary()):
            pairs = zip(a.parts(), b.parts(), strict=False)
            return all(_overlap(x, y, depth - 1) for x, y in pairs)
    return len({_json_type(a), _json_type(b)} - {None}) < 2


def _json_type(shape: Shape) -> type | None:
    match shape:
        case Scalar():
            return float if shape.cls is int else shape.cls
        case Text():
            return str
        case Array():
            return list
        case Dictionary() | Record():
            return dict
    return None
