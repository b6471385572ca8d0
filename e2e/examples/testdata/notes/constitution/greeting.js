actions.set("set_greeting", {
  check: wants({ text: kind.string }),
  run: (args) => ccf.kv["public:ccf.gov.notes"].set(ccf.strToBuf("greeting"), ccf.strToBuf(args.text)),
});
