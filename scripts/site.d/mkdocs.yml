# Run scripts/site. The hooks supply the pages and the navigation.
site_name: Lockstep
site_description: An embeddable Raft library for Java
docs_dir: ../../docs
site_dir: ../../target/site
use_directory_urls: false # a file: URL has no directory index

theme:
  name: material
  custom_dir: theme
  font: false
  features:
    - navigation.tabs
    - search.highlight

extra:
  homepage: index.html

extra_css:
  - assets/manual.css

plugins:
  - search:
      separator: '[\s,:=()/<>]+' # keeps keys, flags and metric names whole

hooks:
  - pages.py
  - offline.py
