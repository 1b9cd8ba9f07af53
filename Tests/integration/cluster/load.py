"""What clients do with a cluster while its servers die: registers, a lock with a counter behind it, watches. Every client
writes down what it asked and what it was told; the checks at the end of a round read that."""
import base64
import contextlib
import functools
import itertools
import json
import math
import random
import threading
import time

from harness import NoAnswer, wait_until, wait_until_passes

from .register import Operation, is_linearizable

KEY_COUNT = 6
# Seconds after which a client gives up on a request and sends the next one.
PATIENCE = 4


def is_refused(status, text):
    """Whether an answer says for certain that nothing was or will be done."""
    return status == 500 and b"No cluster leader" in text


class Worker(threading.Thread):
    """A client of one server, until it is told to end."""

    def __init__(self, load, server, name):
        super().__init__(daemon=True, name=name)
        self.load, self.client = load, server.client(PATIENCE)
        self.random = random.Random(f"{load.seed} {name}")
        self.failure = None

    def run(self):
        try:
            while not self.load.is_over.is_set():
                try:
                    self.turn()
                except NoAnswer:
                    pass
                time.sleep(self.random.uniform(0.25, 1) * self.load.pause)
            self.finish()
        except Exception as error:  # noqa: BLE001 - told to the round, which ends with it.
            self.failure = error
        finally:
            self.client.close()

    def finish(self):
        """What is left to do when the load ends."""

    def read(self, key):
        """Value, ModifyIndex, LockIndex and session of a key; the values are None for an absent key. The read is confirmed
        by a quorum; one that relies on the leader's lease has to be as good where no clock stops. Returns None where nothing
        could be learned."""
        relies_on_lease = self.load.trusts_leases and self.random.random() < 0.5
        status, text, _ = self.client.call("GET", f"/v1/kv/{key}" + ("" if relies_on_lease else "?consistent"))
        if status == 404:
            return None, 0, 0, None
        if status != 200:
            return None
        entry = json.loads(text)[0]
        value = base64.b64decode(entry["Value"] or "").decode()
        return value, entry["ModifyIndex"], entry["LockIndex"], entry.get("Session")


class RegisterWorker(Worker):
    """Reads, writes, compares and deletes a few keys. No value is written twice."""

    def turn(self):
        key = self.random.randrange(KEY_COUNT)
        choice = self.random.random()
        if choice < 0.35:
            self.observe(key)
        elif choice < 0.62:
            self.change(key, "write", self.load.unique())
        elif choice < 0.68:
            self.change(key, "delete")
        else:
            seen = self.observe(key)
            if seen:
                self.change(key, "cas", self.load.unique(), expected=seen[0], index=seen[1])

    def observe(self, key):
        operation = Operation(self.name, "read", time.monotonic())
        seen = self.read(self.load.key(key))
        if seen:
            operation.returned, operation.result = time.monotonic(), seen[0]
            operation.index = seen[1]
            self.load.histories[key].append(operation)
        return seen

    def change(self, key, kind, value=None, expected=None, index=None):
        operation = Operation(self.name, kind, time.monotonic(), value=value, expected=expected)
        path = "/v1/kv/" + self.load.key(key) + (f"?cas={index}" if kind == "cas" else "")
        try:
            status, text, _ = self.client.call("DELETE" if kind == "delete" else "PUT", path, value)
        except NoAnswer as error:
            if error.sent:
                self.load.histories[key].append(operation)
            raise
        if status != 200:
            # Some servers answer at once as long as nobody leads.
            time.sleep(0.05)
        if is_refused(status, text):
            return
        if status == 200:
            operation.returned = time.monotonic()
            done = text.strip() == b"true"
            if kind == "cas":
                operation.result = done
            elif not done:
                raise AssertionError(f"{operation}: answered {text}")
        self.load.histories[key].append(operation)


class LockWorker(Worker):
    """Takes a lock and, while it holds it, counts: read, add one, write. Only the lock keeps counts from being lost."""

    TTL = 5.0

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.session, self.renewed, self.asked = None, 0.0, 0.0

    def turn(self):
        if not self.session:
            return self.open_session()
        now = time.monotonic()
        if now - self.asked > self.TTL / 5:
            self.renew(now)
        status, text, _ = self.client.call("PUT", f"/v1/kv/{self.load.lock}?acquire={self.session}", self.name)
        if status == 500 and b"invalid session" in text:
            self.ended()
        if status != 200 or text.strip() != b"true":
            return time.sleep(0.02)
        seen = self.read(self.load.lock)
        if seen and seen[3] == self.session:
            for _ in range(self.random.randint(1, 4)):
                self.count(seen[2])
        self.client.call("PUT", f"/v1/kv/{self.load.lock}?release={self.session}")
        time.sleep(self.random.uniform(0, 0.02))

    def open_session(self):
        body = {"TTL": f"{self.TTL:.0f}s", "LockDelay": "0s", "Behavior": "release", "NodeChecks": []}
        began = time.monotonic()
        status, text, _ = self.client.call("PUT", "/v1/session/create", json.dumps(body))
        if status == 200:
            self.session, self.renewed, self.asked = json.loads(text)["ID"], began, began

    def renew(self, now):
        status, _, _ = self.client.call("PUT", f"/v1/session/renew/{self.session}")
        if status == 200:
            self.renewed = self.asked = now
        elif status == 404:
            self.ended()

    def ended(self):
        """The session is gone. That is right only if it was not renewed for its TTL."""
        session, self.session = self.session, None
        now = time.monotonic()
        if now - self.renewed < self.TTL:
            raise AssertionError(f"session {session} ended {now - self.renewed:.2f} s after it was renewed, its TTL is {self.TTL} s")

    def count(self, lock_index):
        seen = self.read(self.load.counter)
        if not seen:
            return
        number = int(seen[0].split()[0]) if seen[0] else 0
        value = base64.b64encode(f"{number + 1} {lock_index}".encode()).decode()
        check = {"KV": {"Verb": "check-session", "Key": self.load.lock, "Session": self.session}}
        write = {"KV": {"Verb": "set", "Key": self.load.counter, "Value": value}}
        invoked = time.monotonic()
        with self.load.guard:
            self.load.counts_tried += 1
        try:
            status, text, _ = self.client.call("PUT", "/v1/txn", json.dumps([check, write]))
        except NoAnswer as error:
            if not error.sent:
                with self.load.guard:
                    self.load.counts_tried -= 1
            raise
        if status == 200:
            index = json.loads(text)["Results"][1]["KV"]["ModifyIndex"]
            self.load.holds.append((index, lock_index, self.session, invoked, time.monotonic()))
        elif is_refused(status, text) or status == 409:
            with self.load.guard:
                self.load.counts_tried -= 1


class Watcher(Worker):
    """Waits for changes of a key. Its queries may wait far longer than a round takes, so nobody's time-out replaces a
    wake-up that was lost."""

    def __init__(self, load, server, name, key):
        super().__init__(load, server, name)
        self.key, self.index, self.value = key, 0, None

    def turn(self):
        path = f"/v1/kv/{self.load.key(self.key)}?wait=10m&index={self.index}"
        response = self.client.call("GET", path, timeout=600)
        status, text, index = response.status, response.body, response.consul_index
        if status not in (200, 404):
            return
        # A leader that was stopped may answer once more with what it knew; whoever sees the index go back starts over.
        self.index = index if index >= self.index else 0
        self.value = base64.b64decode(json.loads(text)[0]["Value"] or "").decode() if status == 200 else None

    def finish(self):
        """Sees the last change, too."""
        while not self.load.has_final.wait(0.1):
            if self.load.is_abandoned.is_set():
                return
        value, _ = self.load.final[self.key]
        while self.value != value and not self.load.is_abandoned.is_set():
            with contextlib.suppress(NoAnswer):
                self.turn()
            time.sleep(self.load.pause)


class Load:
    """All clients of one round, on keys of this round. They run inside a `with` block, and are checked at its end."""

    def __init__(self, agents, seed, number, trusts_leases, pause=0.004):
        """`pause` is the longest time between two turns of a client, in seconds."""
        self.trusts_leases, self.pause = trusts_leases, pause
        self.agents, self.seed, self.prefix = agents, f"{seed}/{number}", f"round/{number}"
        self.is_over, self.has_final, self.is_abandoned = threading.Event(), threading.Event(), threading.Event()
        self.guard, self.written = threading.Lock(), 0
        self.histories = [[] for _ in range(KEY_COUNT)]
        self.final = {}
        self.lock, self.counter = f"{self.prefix}/lock", f"{self.prefix}/counter"
        self.counts_tried, self.holds = 0, []
        self.workers = []
        for place, server in enumerate(agents):
            self.workers += [RegisterWorker(self, server, f"register-{place}-{n}") for n in range(2)]
            self.workers += [LockWorker(self, server, f"lock-{place}"), Watcher(self, server, f"watch-{place}", place)]

    def key(self, number):
        return f"{self.prefix}/{number}"

    def unique(self):
        with self.guard:
            self.written += 1
            return f"{self.prefix} {self.written}"

    def __enter__(self):
        for worker in self.workers:
            worker.start()
        return self

    def __exit__(self, kind, *_):
        try:
            if kind is None:
                self.finish()
        finally:
            self.is_abandoned.set()
            self.is_over.set()

    def wait_for_progress(self):
        """Until the lock was used again, and every agent has acknowledged another change."""
        since = time.monotonic()
        counts = len(self.holds)

        def has_progressed():
            self.raise_failures()
            return len(self.holds) > counts and all(times and max(times) > since for times in self.changes().values())

        wait_until("the clients of all agents get on", has_progressed)

    def changes(self):
        """For the address of each agent, the times at which it acknowledged changes."""
        ips = {worker.name: worker.client.ip for worker in self.workers if isinstance(worker, RegisterWorker)}
        times = {ip: [] for ip in ips.values()}
        for operation in itertools.chain(*self.histories):
            if operation.client in ips and operation.kind != "read" and operation.returned != math.inf:
                times[ips[operation.client]].append(operation.returned)
        return times

    def raise_failures(self):
        for worker in self.workers:
            if worker.failure:
                raise worker.failure

    def finish(self):
        """Ends the load on a cluster that is whole, looks at what it left behind and checks everything."""
        self.is_over.set()
        for worker in self.workers:
            if not isinstance(worker, Watcher):
                worker.join()
        for key in range(KEY_COUNT):
            wait_until_passes("a write after the round", functools.partial(self.write_finally, key))
        self.final = {key: self.read_finally(self.key(key)) for key in range(KEY_COUNT)}
        self.has_final.set()
        wait_until_passes("every watch sees the last change", self.check_watchers)
        self.raise_failures()
        self.check()

    def check_watchers(self):
        for watcher in self.workers:
            assert not watcher.is_alive(), (
                f"{watcher.name} waits at index {watcher.index} with {watcher.value}, but the key is {self.final[watcher.key]}")

    def write_finally(self, key):
        """One more change, which those who watch have to see."""
        operation = Operation("at the end", "write", time.monotonic(), value=self.unique())
        # It may take effect even if it fails.
        self.histories[key].append(operation)
        self.agents[key % len(self.agents)].put(f"/v1/kv/{self.key(key)}", operation.value)
        operation.returned = time.monotonic()

    def read_finally(self, key):
        """Value and ModifyIndex, by a confirmed read through each agent; all have to say the same."""
        def read(agent):
            status, text, _ = agent.request("GET", f"/v1/kv/{key}?consistent")
            assert status in (200, 404), f"{agent.name} answers {status} {text}"
            entry = json.loads(text)[0] if status == 200 else None
            return (base64.b64decode(entry["Value"] or "").decode(), entry["ModifyIndex"]) if entry else (None, 0)

        seen = {wait_until_passes("a read after the round", functools.partial(read, agent)) for agent in self.agents}
        if len(seen) != 1:
            raise AssertionError(f"the servers differ about {key}: {seen}")
        return seen.pop()

    def check(self):
        for key in range(KEY_COUNT):
            self.check_register(key, self.final[key])
        self.check_lock()

    def check_again(self):
        """What a round left behind has to outlive all later ones."""
        for key, final in self.final.items():
            now = self.read_finally(self.key(key))
            if now != final:
                raise AssertionError(f"seed {self.seed}: {self.key(key)} was {final} and is {now}")

    def check_register(self, key, final):
        """The history of a key, with a last read of `final`: what was acknowledged is there, and everything fits together."""
        now = time.monotonic()
        last = Operation("at the end", "read", now, now, result=final[0])
        last.index = final[1]
        history = self.histories[key] + [last]
        indexes = {}
        for operation in history:
            if operation.kind != "read" or operation.result is None:
                continue
            if indexes.setdefault(operation.result, operation.index) != operation.index:
                raise AssertionError(f"{self.key(key)}: {operation.result} has two ModifyIndexes")
        if not is_linearizable(history):
            told = "\n".join(str(operation) for operation in sorted(history, key=lambda o: o.invoked))
            raise AssertionError(f"the history of {self.key(key)} is not linearizable:\n{told}")

    def check_lock(self):
        """Counts were made by one holder at a time, in the order in which the lock was taken, and none is lost."""
        holders = {}
        highest = 0
        for index, lock_index, session, *_ in sorted(self.holds):
            if holders.setdefault(lock_index, session) != session:
                raise AssertionError(f"lock index {lock_index} was held by {session} and {holders[lock_index]}")
            if lock_index < highest:
                raise AssertionError(f"the holder of lock index {lock_index} wrote at {index}, after that of {highest}")
            highest = lock_index
        latest = 0
        for index, _, _, invoked, _ in sorted(self.holds, key=lambda hold: hold[3]):
            earlier = max((i for i, _, _, _, returned in self.holds if returned < invoked), default=0)
            latest = max(latest, earlier)
            if index <= latest:
                raise AssertionError(f"ModifyIndex {index} was given out after {latest} had been answered")
        value, _ = self.read_finally(self.counter)
        count = int(value.split()[0]) if value else 0
        if not len(self.holds) <= count <= self.counts_tried:
            raise AssertionError(f"{len(self.holds)} of {self.counts_tried} counts were acknowledged, but the counter is {count}")

    def summary(self):
        operations = [operation for history in self.histories for operation in history]
        unanswered = sum(operation.returned == math.inf for operation in operations)
        return f"{len(operations)} operations, {unanswered} without an answer, {len(self.holds)} counts behind a lock"
