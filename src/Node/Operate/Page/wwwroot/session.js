// Where the node is, and the token for it. The token is sent in a header, never in a URL or a cookie.

/** The address of the web UI, which can have a path. This file is at page/BUILD/ below it. */
export const root = new URL('../../', import.meta.url);

// Nodes under different paths of one proxy share the browser's storage.
const tokenKey = `weir-token${root.pathname.slice(0, -1)}`;

const { access, directHost } = document.documentElement.dataset;

/** A proxy adds an operator or reader token to each request. */
export const isTokenAssigned = access === 'assigned';

/** The node listens on loopback without a configured token, and does not trust the owner of this connection. */
export const isStranger = access === 'stranger';

/** A node without a token listens on loopback, so any other name leads to a proxy. An SSH tunnel keeps Host. */
export const isOpenBehindProxy = access === 'unrestricted'
  && (directHost !== location.host || !/^(127\.[\d.]+|\[::1]|(.*\.)?localhost)$/.test(location.hostname));

export const getToken = () => sessionStorage.getItem(tokenKey) ?? localStorage.getItem(tokenKey) ?? '';

/** Whether the token is an operator or reader token of the cluster, rather than the node's own. */
export const hasClusterToken = () => isTokenAssigned || /^weir-(operator|reader)-/.test(getToken());

let role = '';

/** @param {string} name the role of the cluster token; empty without one */
export function setRole(name) {
  role = name;
}

/** The node refuses every request of a reader that would change something. */
export const isReader = () => role === 'reader';

/**
 * @param {string} token
 * @param {boolean} stays for all tabs, and after the browser is closed
 */
export function signIn(token, stays) {
  sessionStorage.removeItem(tokenKey);
  (stays ? localStorage : sessionStorage).setItem(tokenKey, token);
}

/** The reload removes the lines from the screen, and ends open tails. */
export function signOut() {
  sessionStorage.removeItem(tokenKey);
  localStorage.removeItem(tokenKey);
  location.reload();
}

addEventListener('storage', ({ key, newValue }) => {
  if (key === tokenKey && newValue === null) signOut(); // in another tab
});
