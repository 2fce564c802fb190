#!/usr/bin/env bash
# Runs Chromium without the pages of its address bar, which cost a second of CPU for each window,
# and without a spare renderer. A second --disable-features would replace that of Playwright.
unused=WebUIOmniboxPopup,WebUIOmniboxAimPopup,SpareRendererForSitePerProcess
exec chromium "${@/#--disable-features=/--disable-features=$unused,}"
