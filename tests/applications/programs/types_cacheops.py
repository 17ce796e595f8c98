"""django-cacheops: a query is answered from the cache until a row changes that it depends on."""

import sys

import django
from django.conf import settings
from django.db import connection, models

settings.configure(
    DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}},
    INSTALLED_APPS=["cacheops", "__main__"],
    CACHEOPS_REDIS="redis://%s:%s/1" % tuple(sys.argv[1:3]),
    CACHEOPS={"__main__.*": {"ops": "all", "timeout": 600}},
    DEBUG=True,  # queries are counted
)
django.setup()


class Product(models.Model):
    shelf = models.IntegerField()


def on_shelf(shelf):
    """How many there are, and how many queries that took."""
    before = len(connection.queries)
    return len(Product.objects.filter(shelf=shelf)), len(connection.queries) - before


with connection.schema_editor() as editor:
    editor.create_model(Product)
products = [Product.objects.create(shelf=number % 3) for number in range(30)]
assert [on_shelf(shelf) for shelf in (0, 1, 2, 0, 1, 2)] == [(10, 1)] * 3 + [(10, 0)] * 3
products[0].shelf = 1
products[0].save()
assert [on_shelf(shelf) for shelf in (0, 1, 2)] == [(9, 1), (11, 1), (10, 0)]
products[2].delete()
assert [on_shelf(shelf) for shelf in (0, 1, 2)] == [(9, 0), (11, 0), (9, 1)]
