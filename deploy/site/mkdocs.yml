# The manual as web pages: `make site`. navigation.py makes the menu.
site_name: kvd
docs_dir: !ENV PAGES # what deploy/manual/copy-pages has written
use_directory_urls: false
strict: true
hooks: [navigation.py]
theme:
  name: material
  custom_dir: theme
  font: false # otherwise each page loads fonts from another host
  icon:
    logo: material/database
  features: [search.highlight]
extra:
  generator: false
extra_css: [wide.css]
plugins:
  - search:
      separator: '[\s,;()]+' # a setting such as election-timeout stays one word
markdown_extensions:
  - tables
  - sane_lists
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}} # the same anchors as on GitHub
