"""For Celery, with any kind of pool: celery -A tasks worker"""

import celery

import invoices
import redlock

app = celery.Celery("tasks")
client = redlock.Client()  # Each process of the pool opens its own connections.


@app.task
def make_invoice():
    with client.lock("invoices", wait=600):
        return invoices.next_number()


@app.task
def make_report():
    """Skips the report if another task is already creating it."""
    try:
        with client.lock("report", wait=0):
            return "made"
    except redlock.Held:
        return "is being made"


@app.task(autoretry_for=[redlock.Held], default_retry_delay=1, max_retries=600)
def make_invoice_later():
    """The worker does other tasks while another client has the lock."""
    with client.lock("invoices", wait=0):
        return invoices.next_number()
