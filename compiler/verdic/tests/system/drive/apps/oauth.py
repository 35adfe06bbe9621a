"""A Django site around django-oauth-toolkit. Run as a script, it makes the tables, a client and a code."""

import os
from datetime import timedelta

from django.core.management import call_command
from django.core.wsgi import get_wsgi_application
from django.urls import include, path
from django.utils import timezone

import django_site

REDIRECT = "http://127.0.0.1/r"


def new_token(_request: object) -> str:
    """A token that the model can predict. Each process issues at most one in a run."""
    return os.environ["TOKEN"]


django_site.configure(
    __name__,
    INSTALLED_APPS=["django.contrib.auth", "django.contrib.contenttypes", "oauth2_provider"],
    OAUTH2_PROVIDER={"PKCE_REQUIRED": False, "ACCESS_TOKEN_GENERATOR": f"{__name__}.new_token"},
)

urlpatterns = [path("o/", include("oauth2_provider.urls"))]
application = get_wsgi_application()

if __name__ == "__main__":
    from django.contrib.auth.models import User
    from oauth2_provider.models import Application, Grant

    call_command("migrate", verbosity=0)
    client = Application.objects.create(
        client_id="c",
        client_type="public",
        authorization_grant_type="authorization-code",
        redirect_uris=REDIRECT,
        hash_client_secret=False,
    )
    Grant.objects.create(
        user=User.objects.create(username="u"),
        application=client,
        code="g",
        expires=timezone.now() + timedelta(days=1),
        redirect_uri=REDIRECT,
        scope="read",
    )
