"""For gunicorn, with any kind of worker: gunicorn --preload web:application

For uWSGI: uwsgi --master --processes 2 --module web
"""

import invoices
import redlock

client = redlock.Client()  # Each worker opens its own connections.


def application(environ, start_response):
    answer = "hello"
    if environ["PATH_INFO"] == "/invoice":
        with client.lock("invoices", wait=20):
            answer = invoices.next_number()
    start_response("200 OK", [("Content-Type", "text/plain")])
    return [str(answer).encode()]
