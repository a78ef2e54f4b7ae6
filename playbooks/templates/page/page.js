// SPDX-License-Identifier: Apache-2.0
// Fetches the main part again and replaces only what differs, so that scroll position, focus, selection and unfolded sections stay.
"use strict";
const EVERY = 1000, PATIENCE = 8000; // milliseconds
const main = document.getElementById("main"), gone = document.getElementById("gone");
const address = new URL(location.href);
address.searchParams.set("part", "main");
let last = Date.now();

// Whether the reader has marked some of it, which must not change under his hand.
const marked = node => {
  const selection = getSelection();
  return !selection.isCollapsed && selection.containsNode(node, true);
};
const key = node => node.nodeType === 1 ? node.dataset.key || node.tagName : node.nodeName;

function renew(old, now) {
  if (old.nodeType !== 1) {
    if (old.nodeValue !== now.nodeValue && !marked(old)) old.nodeValue = now.nodeValue;
    return;
  }
  for (const { name } of [...old.attributes])
    if (!now.hasAttribute(name) && name !== "open") old.removeAttribute(name);
  for (const { name, value } of now.attributes)
    if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  children(old, now);
}

function children(old, now) {
  const wanted = [...now.childNodes];
  let at = old.firstChild;
  for (const node of wanted) {
    let same = at;
    while (same && key(same) !== key(node)) same = same.nextSibling;
    if (!same) {
      old.insertBefore(node, at);
      continue;
    }
    if (same === at) at = at.nextSibling;
    else old.insertBefore(same, at);
    renew(same, node);
  }
  while (at) {
    const next = at.nextSibling;
    at.remove();
    at = next;
  }
}

// Whoever has the page in another tab sees there that something is the matter.
const title = () => { document.title = main.querySelector("[data-title]")?.dataset.title || document.title; };
title();

async function look() {
  if (document.hidden) return;
  clearTimeout(waiting);
  try {
    const answer = await fetch(address, { cache: "no-store", signal: AbortSignal.timeout(PATIENCE) });
    if (!answer.ok) throw new Error(answer.status);
    const now = document.createElement("main");
    now.innerHTML = await answer.text();
    const focused = document.activeElement;
    children(main, now);
    if (focused !== document.activeElement && focused.isConnected) focused.focus({ preventScroll: true }); // it was moved
    title();
    last = Date.now();
    gone.hidden = true;
  } catch {
    if (gone.hidden) {
      gone.querySelector("time").textContent = new Date(last).toLocaleTimeString();
      gone.hidden = false;
    }
  }
  document.body.classList.toggle("stale", !gone.hidden);
  waiting = setTimeout(look, EVERY);
}
let waiting = setTimeout(look, EVERY);
document.addEventListener("visibilitychange", look);

main.addEventListener("click", async event => {
  const button = event.target.closest("button[data-copied]");
  if (!button) return;
  await navigator.clipboard.writeText(button.previousSibling.textContent);
  const word = button.textContent;
  button.textContent = button.dataset.copied;
  setTimeout(() => { button.textContent = word; }, 1500);
});
