"""Django's settings, which include the lock servers."""

import os

REDLOCK_SERVERS = os.environ["REDLOCK_NODES"]  # "redis://a,redis://b,redis://c", or a list.

INSTALLED_APPS = ["shop"]
ROOT_URLCONF = "shop.urls"
SECRET_KEY = "for tests"
DEBUG = True
