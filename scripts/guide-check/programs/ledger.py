"""Unions, subclasses, typed dictionaries and pydantic models of 3dd86e94."""

import json
import os
import sys
from dataclasses import dataclass
from datetime import date
from typing import TypedDict

import pydantic

import escapement

ADDRESS, TOKEN = os.environ["SCHEDULER"], os.environ["WORKER_TOKEN"]
worker = escapement.Worker(ADDRESS, token=TOKEN)


@dataclass
class Charge:
    cents: int


@dataclass
class Refund:
    cents: int


@dataclass
class LateFee(Charge):
    due: date


class Period(TypedDict):
    start: date


class Customer(pydantic.BaseModel):
    full_name: str = pydantic.Field(alias="fullName")
    since: date


@worker.task("shop.book", typed=True)
def book(entries: list[Charge | Refund]) -> list[Charge | Refund]:
    return entries


@worker.task("shop.close", typed=True)
def close(period: Period) -> int:
    return period["start"].year


@worker.task("shop.register", typed=True)
def register(customer: Customer) -> Customer:
    return customer


def use(client: escapement.Client) -> list[object]:
    """Checks that each value keeps its type, and returns the results as plain JSON."""
    day = date(2030, 1, 1)
    entries = [Charge(500), Refund(500), LateFee(20, day)]
    booked = client.enqueue("shop.book", entries)
    assert client.wait(booked, result_type=list[Charge | Refund]) == entries

    customer = Customer(fullName="Example Ltd", since=day)
    registered = client.enqueue("shop.register", customer)
    assert client.wait(registered, result_type=Customer) == customer

    closed = client.enqueue("shop.close", {"start": day})
    return [client.wait(run_id) for run_id in (booked, registered, closed)]


if __name__ == "__main__":
    if sys.argv[1] == "worker":
        worker.run()
    else:
        with escapement.Client(ADDRESS, token=TOKEN) as client:
            print(json.dumps(use(client)))
