// The script's side of caught.go. It runs once after the prelude, in the realms of applications, and
// returns the function that makes a line for the log without the messages of errors.
(function ({ note, publicText, showBigInt }) {
  const { defineProperty, getOwnPropertyDescriptor } = Object;
  const { apply } = Reflect;
  const { stringify } = JSON;
  const { Error } = globalThis;
  const hasInstance = Function.prototype[Symbol.hasInstance];
  const { toString } = Error.prototype;
  const readStack = getOwnPropertyDescriptor(Error.prototype, 'stack').get;

  const noting = {
    hasInstance(x) {
      const is = apply(hasInstance, this, [x]);
      if (is) note(x);
      return is;
    },
    toString() {
      note(this);
      return apply(toString, this, []);
    },
    stack() {
      note(this);
      return apply(readStack, this, []);
    },
  };
  defineProperty(Error, Symbol.hasInstance, { value: noting.hasInstance, configurable: true });
  defineProperty(Error.prototype, 'toString', { value: noting.toString });
  defineProperty(Error.prototype, 'stack', { get: noting.stack });

  const isError = (x) => Error.isError(x) || apply(hasInstance, Error, [x]);

  // messagesOf returns the messages of thrown values and of their causes, also as JSON escapes them.
  // The longest come first, because a message can contain that of its cause.
  const messagesOf = (thrown) => {
    const all = new Set(thrown);
    const messages = new Set();
    for (const x of all) {
      const message = typeof x === 'string' ? x : x?.message;
      if (typeof message === 'string' && message !== '') {
        messages.add(message);
        messages.add(stringify(message).slice(1, -1));
      }
      all.add(x?.cause);
      if (Array.isArray(x?.errors)) x.errors.forEach((inner) => all.add(inner));
    }
    return [...messages].sort((a, b) => b.length - a.length);
  };

  // The first count values are the arguments of console. The others are what the script has caught.
  return (count, ...values) => {
    const thrown = values.splice(count);
    const hide = (error) => {
      thrown.push(error);
      return publicText(error);
    };
    function replacer(key, value) {
      const original = this[key]; // value is the result of its toJSON
      if (isError(original)) return hide(original);
      return isError(value) ? hide(value) : showBigInt(key, value);
    }
    const texts = values.map((x) => {
      if (isError(x)) return hide(x);
      return `${Object(x) === x ? stringify(x, replacer) : x}`;
    });
    const messages = messagesOf(thrown);
    const withoutMessages = (text) => messages.reduce((rest, message) => rest.replaceAll(message, '***'), text);
    return texts.map((text, i) => (isError(values[i]) ? text : withoutMessages(text))).join(' ');
  };
});
