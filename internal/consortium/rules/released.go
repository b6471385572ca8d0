package rules

// unreleased has the paths of the files that no release has shipped yet.
var unreleased []string

// released lists the files that releases have shipped. A file that several releases share has the newest one's number.
// The files with a ledger's actions and with roles are not here: they count as a network's own.
var released = []file{
	{"0.6.0", "default/actions.js", "// The actions that members can propose.", 45152, "57db4d6e76d94bf6aa0df8c6101bfbbd26a54936fb51b594cc48514b7b2feb02"},
	{"0.6.0", "managed/releases.js", "// Two more actions, for services whose ", 6029, "b61156952549713b7bd3ebf25f3e88cbe0897dd68f6316bc22fff1880f445a70"},
	{"0.6.0", "default/validate.js", "// validate says whether the actions of ", 1413, "bf3622900ea3ee4e1afa6149972d5a2b10e81cbfe6a24f1b8c28e506ac85d368"},
	{"0.6.0", "default/resolve.js", "// resolve is the rule that counts votes", 679, "672b5ba5ccbfd05b458213de837ce094f3486d6f94fd5cae5fac216d10750467"},
	{"0.6.0", "managed/resolve.js", "// resolve for a service that a managed ", 6678, "f5886fdc21459dd0509366a5f45d287c418a16a7ffca48305b67f65fd4560163"},
	{"0.6.0", "veto/resolve.js", "// resolve for a consortium in which eac", 732, "4e39fbaa34c8fafd99150426e200b95c176b3e21b0af5ce7175cc00005fc4c1a"},
	{"0.6.0", "operator/resolve.js", "// resolve for a consortium whose member", 2260, "70c7459358723e768c9b6c4bb0dab6f9aa866fa73b8e8b260b8a4854696f378a"},
	{"0.6.0", "operator_provisioner/resolve.js", "// resolve for a service whose operators", 2401, "1f9d520486eacf00d3ca3ba11c16cfa03209e0c6bc655b0a0b7a7501844192c7"},
	{"0.6.0", "sandbox/resolve.js", "// resolve for a developer's own service", 191, "e04e15bab2d1792741875ba34e1ebe252499aa9a03b7f0266dd9807b9778f712"},
	{"0.6.0", "default/apply.js", "// apply runs the actions of an accepted", 349, "5fa10b005af6f6eeff4a2ee782a1f949f6e2b11847b60451c921809a6e0166eb"},
	{"0.6.0", "seats/seats.js", "// The actions for a service whose nodes", 13174, "8083584cc4055a7d53402ad32ad917242dc7cadca5a105c846279e86b784ee2d"},
	{"0.6.0", "seats/resolve.js", "// resolve for a service whose nodes are", 2161, "49bb0c77670811750cb8da169ca1e6424b8f28f4a3a229e2cc30ba796dbc8ffc"},
	{"0.5.0", "default/actions.js", "// The actions that members can propose.", 44138, "0ddfa725914db95dedee6cd9874163bf5fc25bb3e41ca52f396f62e1f9089fe1"},
	{"0.3.0", "default/actions.js", "// The actions that members can propose.", 40070, "fe59d680e5fd4dc781b3ee9a0661d0fbd1b50eb73d41aa8572f131d626f53e7f"},
	{"0.3.0", "default/validate.js", "// validate says whether the actions of ", 957, "cef797059631b077c65a107ee05fbc062b931f4e32c988c61ef9e13048d2c347"},
	{"0.3.0", "managed/resolve.js", "// resolve for a service that a managed ", 4161, "72f00a9f3677baad3fc8bd35488c3e8c7b5f1d471da156c00be68598a66ad834"},
	{"0.2.0", "default/actions.js", "// The actions that members can propose.", 36277, "b41d71e0227fc3ae0b8cc6be43f24ab522dc8381bc9fa5dd40dde4f3a649440a"},
	{"0.2.0", "managed/releases.js", "// Two more actions, for services whose ", 5393, "b42591b30b0b200c6a3563aaea7a934fd0a26ba85d11a96c41f90fd9d9714861"},
	{"0.2.0", "managed/resolve.js", "// resolve for a service that a managed ", 2791, "711c1dc96c21de2ff9822c0114412a5efc5bae5749c2ec000658c3d929249eb3"},
	{"0.1.0", "default/actions.js", "// What members may propose. Each action", 27815, "a17c4981357cb820c30cefcfe2dd48fa419a1be94e5353e75fc18595686b99b4"},
	{"0.1.0", "managed/releases.js", "// Two more actions, for services whose ", 3100, "f675aa6a5114baeba6a664f7459277749688c8505f42c6f6d2b8ca68e250c411"},
	{"0.1.0", "default/validate.js", "// validate says whether a proposal is o", 773, "1e734a8d4f2eb0484a7d7e9c5c917ecf341d0965afc16c71e4eebcb4d9cafb16"},
	{"0.1.0", "default/resolve.js", "// resolve accepts a proposal once more ", 675, "01b0b1e6f749fa05cad73f272385e0574f37f2dea8cd4dff2ecb18e15a616f21"},
	{"0.1.0", "managed/resolve.js", "// resolve for a service that a managed ", 2755, "904c96326b289df30061c1fd09b07af1ffcb67569c921a412f2b9d29406278bf"},
	{"0.1.0", "veto/resolve.js", "// resolve for a consortium in which not", 736, "0494432253bcf520b899c0a67fc9f2a1e70e693be4bfeaf9bb7e45b3b6b9978a"},
	{"0.1.0", "operator/resolve.js", "// resolve for a consortium whose member", 2275, "1f527604a8a028bb7d32601b894c7ad95c2d0b7d8e3106b9cf6ffbb585633850"},
	{"0.1.0", "operator_provisioner/resolve.js", "// resolve for a service whose operators", 2388, "a87a6e8dfef75c5521ad0e3edd279bc04f71c63515ce6fd29e0aa60ab2d52896"},
	{"0.1.0", "sandbox/resolve.js", "// resolve for a developer's own service", 193, "7275f1fc768c61ecfd7c22f225cb475a9abf4db4661cf608b36b3247aa60cafa"},
	{"0.1.0", "default/apply.js", "// apply carries an accepted proposal ou", 224, "4f0c0cef57c56fe7944c11a37c47e18add4ae7d66e5c24bfdee16eadc2b8126e"},
}
