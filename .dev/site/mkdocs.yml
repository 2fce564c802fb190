# The manual's site, which ./dev docs builds. hooks.py adds the pages and the navigation. The
# settings must work with MkDocs and its theme in both Debian 12 and 13.
site_name: anchor
docs_dir: static
site_dir: ../../build/site
use_directory_urls: false
strict: true
hooks: [hooks.py]
extra_css: [site.css]
extra_javascript: [site.js]

theme:
  name: material
  # The theme's fonts would come from another host.
  font: false
  favicon: icon.svg
  logo: icon.svg
  features: [content.code.copy, navigation.footer, search.highlight]
  palette:
    - media: '(prefers-color-scheme: light)'
      scheme: default
      primary: custom
      accent: custom
      toggle: {icon: material/weather-night, name: Switch to dark colours}
    - media: '(prefers-color-scheme: dark)'
      scheme: slate
      primary: custom
      accent: custom
      toggle: {icon: material/weather-sunny, name: Switch to light colours}

plugins:
  - search:
      # Also finds the words within paths and options.
      separator: '[\s\-/=,:;()"]+'
