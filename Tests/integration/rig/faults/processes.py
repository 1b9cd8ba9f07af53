"""Processes that end, stand still, or have the wrong time."""
from collections.abc import Iterator
from random import Random

from harness import let_pass, pace

from ..machines.datacenter import Datacenter
from .fault import fault, names, some_machines


@fault()
def kill(datacenter: Datacenter, random: Random) -> Iterator[str]:
    victims = some_machines(datacenter, random)
    for machine in victims:
        machine.kill()
    yield names(victims)
    for machine in random.sample(victims, len(victims)):
        machine.start()
        pace(random.choice([0, 0, 0.4]))


@fault()
def pause(datacenter: Datacenter, random: Random) -> Iterator[str]:
    victims = some_machines(datacenter, random)
    for machine in victims:
        machine.agent.pause()
    yield names(victims)
    for machine in victims:
        machine.agent.resume()


@fault()
def clock_jump(datacenter: Datacenter, random: Random) -> Iterator[str]:
    victims = some_machines(datacenter, random)
    seconds = random.choice([-1, 1]) * random.choice([5, 90, 3600, 86400])
    for machine in victims:
        machine.clock.set(seconds)
    yield f"{names(victims)} by {seconds:+d} s"
    for machine in victims:
        machine.clock.set(0)
    let_pass(2, "libfaketime's cache expires")
