// Runs before Nomad's UI, and adds the key from the link to each request for this origin. See guard.rs.
(() => {
  const KEY = "x-rehearse-key";
  const key = () => localStorage.getItem(KEY) ?? "";
  const isOwn = (address) => new URL(address, location.href).host === location.host;

  const fetch = window.fetch;
  window.fetch = (input, options) => {
    const request = new Request(input, options);
    if (isOwn(request.url)) {
      request.headers.set(KEY, key());
    }
    return fetch(request);
  };

  const open = XMLHttpRequest.prototype.open;
  XMLHttpRequest.prototype.open = function (method, address, ...rest) {
    open.call(this, method, address, ...rest);
    if (isOwn(address)) {
      this.setRequestHeader(KEY, key());
    }
  };

  // A WebSocket cannot have headers.
  window.WebSocket = class extends WebSocket {
    constructor(address, ...rest) {
      const url = new URL(address, location.href);
      if (isOwn(url)) {
        url.search += `${url.search ? "&" : ""}${KEY}=${key()}`;
      }
      super(url, ...rest);
    }
  };
})();
