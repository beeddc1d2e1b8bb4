namespace Weir.Routing.Pipeline.Ottl;

/// <summary>Creates the nodes for operators, lists and maps. A chain of operators becomes one node with a loop, so that
/// a long chain needs no deep stack.</summary>
internal static class OttlExpressions
{
    /// <summary>Wraps a node so that it returns a bool or a fault. A path counts as true only if its value is
    /// <c>true</c>.</summary>
    public static OttlNode Truth(OttlNode node) => node.CanSet
        ? new OttlNode(node.Then(value => value is true).Get)
        : node.Then(value => value is bool ? value : OttlValues.Expected("a boolean", value));

    public static OttlNode Not(OttlNode truth) => truth.Then(value => value is false);

    /// <param name="decisive">The value that short-circuits the evaluation: true for <c>or</c>, false for
    /// <c>and</c>.</param>
    public static OttlNode Junction(List<OttlNode> truths, bool decisive) => new(record =>
    {
        object? value = null;
        foreach (var truth in truths)
            if ((value = truth.Get(record)) is not bool holds || holds == decisive) break;
        return value;
    });

    public static OttlNode Comparison(OttlNode left, string sign, OttlNode right) =>
        new(record => OttlOperators.Compare(sign, left.Get(record), right.Get(record)));

    public static OttlNode Calculation(OttlNode first, List<(string Sign, OttlNode Node)> rest) => new OttlNode(
        record =>
        {
            var value = first.Get(record);
            foreach (var (sign, node) in rest) value = OttlOperators.Calculate(sign, value, node.Get(record));
            return value;
        }).Fold(rest.Select(one => one.Node).Append(first));

    public static OttlNode List(List<OttlNode> elements) => new OttlNode(record =>
    {
        var list = new List<object?>(elements.Count);
        foreach (var element in elements) list.Add(element.Get(record));
        return list.Find(element => element is OttlFault) ?? list;
    })
    {
        Elements = elements,
    }.Fold(elements);

    public static OttlNode Map(List<(string Key, OttlNode Node)> pairs) => new OttlNode(record =>
    {
        var map = OttlValues.NewMap();
        foreach (var (key, node) in pairs)
            if ((map[key] = node.Get(record)) is OttlFault fault) return fault;
        return map;
    }).Fold(pairs.Select(pair => pair.Node));
}
