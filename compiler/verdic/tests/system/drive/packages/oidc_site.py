"""The least Django site around django-oidc-provider. Run as a script, it makes the tables and a client."""

import os
from urllib.parse import urlparse

import django
from django.conf import settings
from django.core.management import call_command
from django.core.wsgi import get_wsgi_application
from django.urls import include, path

url = urlparse(os.environ["DATABASE_URL"])
settings.configure(
    SECRET_KEY="test",
    ALLOWED_HOSTS=["127.0.0.1"],
    ROOT_URLCONF=__name__,
    USE_TZ=True,
    LOGIN_URL="/login",
    INSTALLED_APPS=["django.contrib.auth", "django.contrib.contenttypes", "oidc_provider"],
    DATABASES={
        "default": {
            "ENGINE": "django.db.backends.postgresql",
            "NAME": "app",
            "USER": "app",
            "HOST": url.hostname,
            "PORT": url.port,
            "CONN_MAX_AGE": 600,
        }
    },
)
django.setup()

urlpatterns = [path("", include("oidc_provider.urls", namespace="oidc_provider"))]
application = get_wsgi_application()

if __name__ == "__main__":
    from django.contrib.auth.models import User
    from oidc_provider.models import Client

    call_command("migrate", verbosity=0)
    User.objects.create(id=1, username="u")
    Client.objects.create(
        id=1, client_id="c", client_type="public", jwt_alg="HS256", client_secret="s" * 32, _redirect_uris="r"
    )
