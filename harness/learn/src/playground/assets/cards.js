'use strict';
// Fills in the card that shows the state of a host. `host_view.rs` provides the data.
/* exported colorOf, createElement, fillCard, findAll, valueChip */

/** @typedef {keyof typeof STORAGE_LABELS | null} StorageState */
/**
 * @typedef {{ of: string, value: number, version: string | null, siblings: number[], storage: StorageState,
 *   on_disk: number | null }} HeldValue
 */
/** @typedef {{ index: number, term: number, value: number | null, storage: StorageState }} LogCell */
/**
 * @typedef {{ role: string, term: string | null, is_leader: boolean, is_down: boolean, holds: HeldValue[],
 *   omitted: number, log: LogCell[] }} CardView
 */

const STORAGE_LABELS = {
  synced: 'on disk',
  unsynced: 'not yet on disk',
  memory: 'only in memory',
  cached: 'cached',
  'lost-memory': 'lost from memory',
  'lost-unsynced': 'lost: never reached the disk',
  'lost-disk': 'lost with the disk',
};

const VALUE_COLORS = ['#ffc857', '#7cc4ff', '#7fe0b0', '#f7a8d8', '#c3b1ff', '#ffab7a', '#c8e36f', '#72dfe6'];

/** @type {(selector: string, root?: ParentNode) => HTMLElement[]} */
const findAll = (selector, root = document) =>
  [...root.querySelectorAll(selector)].filter(found => found instanceof HTMLElement);

/**
 * @param {string} tag
 * @param {string} className
 * @param {(Node | string)[]} children
 */
function createElement(tag, className, ...children) {
  const element = document.createElement(tag);
  element.className = className;
  element.append(...children);
  return element;
}

/** @param {number | null} value */
function colorOf(value) {
  return value === null ? '' : VALUE_COLORS[value % VALUE_COLORS.length];
}

/**
 * @param {string[]} values
 * @param {number} value
 */
function valueChip(values, value) {
  const chip = createElement('span', 'chip', values[value]);
  chip.style.setProperty('--value', colorOf(value));
  return chip;
}

/**
 * @param {string[]} values
 * @param {HeldValue} held
 */
function heldRow(values, held) {
  const value = createElement('span', 'value', createElement('span', 'key', held.of), ' ', valueChip(values, held.value));
  const row = createElement('div', 'held', value);
  row.dataset.storage = held.storage ?? '';

  if (held.version) row.append(createElement('small', 'version', held.version));
  if (held.storage) row.append(createElement('small', 'storage', STORAGE_LABELS[held.storage]));
  if (held.on_disk !== null) row.append(createElement('small', 'older', 'the disk has ', valueChip(values, held.on_disk)));
  for (const sibling of held.siblings) row.append(createElement('small', '', 'concurrent: ', valueChip(values, sibling)));
  return row;
}

/**
 * @param {string[]} values
 * @param {LogCell} entry
 */
function logCell(values, entry) {
  const page = entry.value === null ? null : values[entry.value];
  const cell = createElement('span', 'entry', createElement('small', '', `${entry.index}·t${entry.term}`), page ?? '–');
  cell.style.setProperty('--value', colorOf(entry.value));
  cell.dataset.storage = entry.storage ?? '';

  const storage = entry.storage ? `, ${STORAGE_LABELS[entry.storage]}` : '';
  cell.title = `Log entry ${entry.index} of term ${entry.term} writes ${page ?? 'no page'}${storage}`;
  return cell;
}

/**
 * @param {HTMLElement} card
 * @param {string[]} values
 * @param {CardView} view
 */
function fillCard(card, values, view) {
  const rows = view.holds.map(held => heldRow(values, held));
  if (view.omitted) rows.push(createElement('small', '', `and ${view.omitted} more`));
  if (!rows.length) rows.push(createElement('small', '', view.log.length ? 'no write applied' : 'no data'));

  card.classList.toggle('stopped', view.is_down);
  card.querySelector('.role')?.replaceChildren(view.role);
  card.querySelector('.term')?.replaceChildren(view.term ?? '');
  card.querySelector('.holds')?.replaceChildren(...rows);
  card.querySelector('.log')?.replaceChildren(...view.log.map(entry => logCell(values, entry)));
}
