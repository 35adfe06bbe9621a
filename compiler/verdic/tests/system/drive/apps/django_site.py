"""The settings that the Django applications share."""

import os

import django
from django.conf import settings


def configure(urls: str, **others: object) -> None:
    """Sets Django up. `urls` names the module that has the `urlpatterns`."""
    database = {
        "ENGINE": "django.db.backends.postgresql",
        "NAME": "app",
        "USER": "app",
        "HOST": "127.0.0.1",
        "PORT": os.environ["DB_PORT"],
        "CONN_MAX_AGE": 600,
    }
    settings.configure(
        SECRET_KEY="test",
        ALLOWED_HOSTS=["127.0.0.1"],
        ROOT_URLCONF=urls,
        DATABASES={"default": database},
        **others,
    )
    django.setup()
