"""Django counts visits, and loses some unless it locks the row. Run as a script, it makes the table."""

from django.core.wsgi import get_wsgi_application
from django.db import connection, models, transaction
from django.http import HttpRequest, JsonResponse
from django.urls import path

import django_site

django_site.configure(__name__)


class Profile(models.Model):
    owner = models.CharField(max_length=20, unique=True)
    visits = models.IntegerField(default=0)
    created = models.DateTimeField(auto_now_add=True)

    class Meta:
        app_label = "shop"


@transaction.atomic
def visit(request: HttpRequest, owner: str) -> JsonResponse:
    profiles = Profile.objects.select_for_update() if request.GET["lock"] == "true" else Profile.objects
    profile, _ = profiles.get_or_create(owner=owner)
    profile.visits += 1
    profile.save()
    return JsonResponse({"visits": profile.visits})


urlpatterns = [path("visit/<owner>", visit)]
application = get_wsgi_application()

if __name__ == "__main__":
    with connection.schema_editor() as editor:
        editor.create_model(Profile)
