"""The driver for Python: driver.py threads|asyncio. ../README.md has the protocol.

Each request is a coroutine. With asyncio it is a task. With threads it has a thread of its own, in
which nothing that it awaits ever yields.
"""

import asyncio
import atexit
import contextlib
import gc
import inspect
import os
import sys
import threading
import time
import traceback
import urllib.parse

import redlock
import redlock.asyncio

IN_LOOP = sys.argv[1] == "asyncio"
STATUSES = """OK EINVAL ENOMEM EBUSY EHELD ENOQUORUM ETIMEDOUT EEXPIRED ELOST ECANCELED ECLOSED
    EUNSUPPORTED EENTROPY EFORKED - - EMISMATCH EOTHERDATA""".split()
clients, locks, tasks, endings = {}, {}, {}, {}
output = threading.Lock()


class WorkError(Exception):
    pass


def write(number, kind, **fields):
    words = [number, kind]
    for name, value in fields.items():
        text = value if isinstance(value, bytes) else os.fsencode(str(value))
        words.append(f"{name}={urllib.parse.quote(text)}")
    with output:
        print(*words, flush=True)


def decode(value):
    kind, _, quoted = value.partition(":")
    if kind == "list":
        return [decode("text:" + each) for each in quoted.split(",") if quoted]
    raw = urllib.parse.unquote_to_bytes(quoted)
    return {
        "unset": lambda: None,
        "native": lambda: eval(raw),
        "callback": lambda: raw == b"1",
        "flag": lambda: raw == b"1",
        "duration": lambda: float(raw) / 1000,
        "number": lambda: float(raw) if b"." in raw else int(raw),
        "text": lambda: os.fsdecode(raw),
        "bytes": lambda: raw,
    }[kind]()


def describe(error):
    chain = [error]
    while (chain[-1].__cause__ or chain[-1].__context__) is not None:
        chain.append(chain[-1].__cause__ or chain[-1].__context__)
    codes = [STATUSES[-each.status] for each in chain if isinstance(each, redlock.Error)]
    if isinstance(error, asyncio.CancelledError):
        codes.append("ECANCELED")
    elif isinstance(error, redlock.Held):  # Programs test the class, whatever the status.
        codes.append("EHELD")
    elif isinstance(error, (TypeError, ValueError)):
        codes.append("EINVAL")
    trace = "".join(traceback.format_exception(type(error), error, error.__traceback__))
    work = any(isinstance(each, WorkError) for each in chain)
    return {
        "code": ",".join(codes), "text": error, "shown": f"{error!r} {trace}", "work": +work,
        "option": getattr(error, "option", None) or "", "node": getattr(error, "node", None) or 0,
    }


async def done(result):
    return await result if inspect.isawaitable(result) else result


async def pause():
    await done(asyncio.sleep(0.005) if IN_LOOP else time.sleep(0.005))


def read_credentials(number, path, server):
    write("-", "credentials", of=number, server=server)
    with open(path, encoding="utf-8") as file:
        user, password = file.read().split("\n")[:2]
    if user == "throw":
        raise WorkError(password)
    return user or None, password


async def do_open(client, servers, **options):
    if "guard" in options:
        guard = options.pop("guard")
        options["restart_guard"] = guard and guard != "off"
        options["durable"] = guard and guard == "durable"
    if options.get("trace") is True:
        options["trace"] = lambda line: write("-", "trace", of=client, text=line)
    if options.get("on_quorum") is True:
        options["on_quorum"] = lambda why: write(
            "-", "quorum", of=client, **(describe(why) if why else {}))
    if isinstance(options.get("credentials"), str):
        path = options["credentials"]
        options["credentials"] = lambda server: read_credentials(client, path, server)
    clients[client] = (redlock.asyncio if IN_LOOP else redlock).Client(servers, **options)


def new_lock(client, lock, name, alarms=False, **options):
    if options.get("on_waiting") is True:
        options["on_waiting"] = lambda _, why: write("-", "waiting", of=lock, **describe(why))
    if alarms:
        options["on_at_risk"] = lambda _: write("-", "alarm", of=lock, code="EATRISK")
        options["on_lost"] = lambda _: write("-", "alarm", of=lock, code="EEXPIRED,ELOST,ECLOSED")
    locks[lock] = clients[client].lock(name, **options)
    return locks[lock]


async def cancellable(lock, method):
    tasks[lock] = asyncio.current_task() if IN_LOOP else None
    try:
        await done(method())
    finally:
        del tasks[lock]


async def do_acquire(client, lock, name, **options):
    await cancellable(lock, new_lock(client, lock, name, **options).acquire)


async def do_adopt(client, lock, name, **options):
    await cancellable(lock, new_lock(client, lock, name, **options).extend)


async def work(client, lock):
    write("-", "entered", of=lock)
    while lock not in endings:
        try:
            await pause()
        except asyncio.CancelledError:
            write("-", "interrupted", of=lock)
    if endings[lock] == "throw":
        raise WorkError("the work has failed")
    if endings[lock] == "close":
        with contextlib.suppress(asyncio.CancelledError):  # From while_held().
            await do_close(client)
    elif endings[lock] != "return":
        with contextlib.suppress(redlock.Error):
            await done(getattr(locks[lock], endings[lock])())


async def do_run(client, lock, name, **options):
    if IN_LOOP:
        async with new_lock(client, lock, name, **options) as held:
            await held.while_held(work(client, lock))
    else:
        options["on_lost"] = lambda _: write("-", "interrupted", of=lock)
        with new_lock(client, lock, name, **options):
            await work(client, lock)


async def do_finish(lock, how):
    endings[lock] = how


async def do_cancel(lock):
    if IN_LOOP and lock in tasks:
        tasks[lock].cancel()
    while not IN_LOOP and lock in tasks and not locks[lock].cancel():
        await pause()


async def do_extend(lock):
    await done(locks[lock].extend())


async def do_release(lock):
    await done(locks[lock].release())


async def do_leave(lock):
    locks[lock].leave()


async def do_state(lock, with_token=False):
    held = locks[lock]
    token = held.token if with_token else None
    return {
        "held": +held.held, "validity": held.validity * 1000, "fence": held.fence,
        "permit": held.permit, "token": token or b"", "shown": f"{held!r} {held}",
    }


async def do_peek(client, name):
    holder = await done(clients[client].peek(name))
    if holder is None:
        return {"held": 0}
    remaining = -1 if holder.remaining is None else holder.remaining * 1000
    return {"held": 1, "shared": +(holder.token == b"redlock:shared"), "remaining": remaining}


async def do_metrics(client, label):
    return {"text": clients[client].metrics(label)}


async def do_set_nodes(client, servers, **options):
    await done(clients[client].set_nodes(servers, **options))


async def do_drain(client):
    await done(clients[client].drain())


async def do_close(client):
    await done(clients[client].close())


async def do_show(client):
    return {"shown": f"{clients[client]!r} {clients[client]}"}


async def do_drop(client=None, lock=None):
    clients.pop(client, None)
    locks.pop(lock, None)


async def do_collect():
    gc.collect()


async def serve(line):
    number, verb, *words = line.split()
    try:
        arguments = {name: decode(value) for name, value in (word.split("=") for word in words)}
        write(number, "ok", **await globals()["do_" + verb](**arguments) or {})
    except (Exception, asyncio.CancelledError) as error:
        write(number, "error", **describe(error))


def serve_in_thread(line):
    with contextlib.suppress(StopIteration):
        serve(line).send(None)


def exit_slowly(lock):
    write("-", "exiting", of=lock, held=+locks[lock].held)
    time.sleep(600)


def main():
    if IN_LOOP:
        loop = asyncio.new_event_loop()
        threading.Thread(target=loop.run_forever, daemon=True).start()
    requests = set()  # A loop refers to its tasks only weakly.
    for line in sys.stdin:
        _, verb, *words = line.split()
        if verb == "exit":
            for word in words:
                atexit.register(exit_slowly, decode(word.split("=")[1]))
            return
        if IN_LOOP:
            request = asyncio.run_coroutine_threadsafe(serve(line), loop)
            requests.add(request)
            request.add_done_callback(requests.discard)
        else:
            threading.Thread(target=serve_in_thread, args=(line,), daemon=True).start()


main()
