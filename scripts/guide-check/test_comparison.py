import pytest
from comparison import differences


def test_additions_and_generated_values_are_equal():
    old = {"created": "2026-01-01T00:00:00Z", "fence": 1}
    new = {"created": "2026-01-02T00:00:00.5Z", "fence": 2, "added": True}
    assert list(differences(old, new)) == []


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ({"fence": 1}, {}),
        ({"fence": 1}, {"fence": "1"}),
        ([{"state": "failed"}], [{"state": "canceled"}]),
        ([1], [1, 1]),
        ([], None),
        ("2026-01-01T00:00:00Z", 1767225600),
    ],
)
def test_changes_are_reported(old, new):
    assert len(list(differences(old, new))) == 1
