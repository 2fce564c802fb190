# shellcheck shell=bash disable=SC2154  # packages.sh has the lists of packages
# Builds the manual's site. The folder site has its configuration.

cmd_docs() {
  [[ $* =~ ^(|--serve( [0-9]+)?)$ ]] || fail_usage "docs: the only option is --serve [PORT]"
  install_missing "${site_packages[@]}"
  tests/docs/links.sh
  mkdocs build --config-file .dev/site/mkdocs.yml
  if (($# == 0)); then
    echo "The site is in build/site/. Its search needs a web server, such as ./dev docs --serve."
  else
    exec python3 -m http.server --bind 127.0.0.1 --directory build/site "${2:-8000}"
  fi
}
