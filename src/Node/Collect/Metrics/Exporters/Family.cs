namespace Weir.Node.Collect.Metrics.Exporters;

/// <summary>A metric family: the name, help and type that its samples share. Instances are compared by identity, so
/// create each only once.</summary>
/// <param name="name">The full metric name, such as <c>node_load1</c>.</param>
/// <param name="help">The one-line HELP text of the metric.</param>
/// <param name="type"><c>counter</c>, <c>gauge</c> or <c>untyped</c>.</param>
internal sealed class Family(string name, string help, string type)
{
    public string Name => name;

    public string Help => help;

    public string Type => type;

    public static Family Counter(string name, string help) => new(name, help, "counter");

    public static Family Gauge(string name, string help) => new(name, help, "gauge");

    public static Family Untyped(string name, string help) => new(name, help, "untyped");
}
