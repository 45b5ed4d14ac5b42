"""The base class for everything that looks for overlaps.

"No overlap" means nothing unless somebody was looking. An observer therefore fails the test if it
dies, if it sees nothing while something is running, or if one of its sources is silent.
"""

import contextlib
import threading
import time

from .waiting import LIMIT, until


class Observer:
    """A subclass defines look() and violations(). Start it with `with` or enterContext()."""

    interval_s = 0.005  # The pause between two looks.

    def __init__(self):
        self.looks = 0
        self._seen_at = 0  # When the latest look that saw something began.
        self._heard_at = {}  # Maps each source to the last time that it was known to work.
        self._error = None
        self._reported = set()
        self._threads = []
        self._is_stopping = threading.Event()

    def look(self):
        """Observes once, and returns whether anything was running."""
        raise NotImplementedError

    def violations(self):
        """Returns all violations so far. They must be hashable and printable."""
        return []

    def sources(self):
        """Names the sockets, nodes or machines for which look() must keep calling heard_from().

        An overlap shows in two sources, so a sighting in only one of them proves too little.
        """
        return []

    def heard_from(self, source, at):
        self._heard_at[source] = at

    def silent_sources(self, since):
        return [it for it in self.sources() if self._heard_at.get(it, 0) <= since]

    def tasks(self):
        """The functions to repeat in the background, each in its own thread."""
        return [self.look]

    def __enter__(self):
        for task in self.tasks():
            self._threads.append(threading.Thread(target=self._repeat, args=[task], daemon=True))
            self._threads[-1].start()
        return self

    def __exit__(self, *_):
        self.stop()

    @contextlib.contextmanager
    def reporting_errors(self):
        """Wraps a thread that the observer depends on. If the thread dies, so does the observer."""
        try:
            yield
        except BaseException as error:
            self._error = error

    def _repeat(self, task):
        with self.reporting_errors():
            while not self._is_stopping.wait(self.interval_s):
                began = time.monotonic()
                if task():
                    self._seen_at = max(self._seen_at, began)
                self.looks += 1

    def stop(self):
        self._is_stopping.set()
        for thread in self._threads:
            thread.join(LIMIT)
            assert not thread.is_alive(), f"expected {self.name} to stop, but it is stuck"
        self.assert_alive()

    @property
    def name(self):
        return f"the observer {type(self).__name__}"

    def assert_alive(self):
        if self._error:
            raise AssertionError(f"expected {self.name} to keep running, "
                                 f"but it died of {self._error!r}") from self._error

    def is_seeing(self, since):
        """Whether it has seen something run, and heard all sources, after this time.monotonic()."""
        self.assert_alive()
        return self._seen_at > since and not self.silent_sources(since)

    def new_violations(self):
        """Returns the violations that no earlier call has returned."""
        self.assert_alive()
        found = [it for it in self.violations() if it not in self._reported]
        self._reported.update(found)
        return found

    def assert_no_violations(self):
        found = self.new_violations()
        assert not found, "\n".join(
            [f"expected no violations, but {self.name} saw {len(found)}:", *map(str, found[:20])])

    def verify(self, seconds=LIMIT):
        """Fails if the observer is dead or blind, or saw a violation. Something must be running.

        It waits for the next sighting, so a slow observer is not mistaken for a blind one.
        """
        now = time.monotonic()
        until(f"{self.name} sees something running", lambda: self.is_seeing(now), seconds,
              show=lambda: f"{self.looks} looks; silent sources: {self.silent_sources(now)}")
        self.assert_no_violations()
