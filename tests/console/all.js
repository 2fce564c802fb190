// Runs all tests in one process, so that they share a browser.
import { after } from 'node:test';
import { browser } from './browser.js';
import './cluster_test.js';
import './incidents_test.js';
import './keys_test.js';
import './history_test.js';
import './folders_test.js';
import './values_test.js';
import './leases_test.js';
import './load_test.js';
import './access_test.js';
import './report_test.js';
import './player_test.js';

after(() => browser.close());
