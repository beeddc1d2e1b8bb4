using Weir.Node.Features;

namespace Weir.Node.Collect.Sources.Journal.Native;

/// <summary>Registers <c>loki.source.journal</c>, backed by libsystemd.</summary>
internal sealed class JournalFeature(AlloyStorage alloy) : Feature
{
    public override ComponentMakers CreateMakers(ComponentContext node) => new()
    {
        ["loki.source.journal"] = host => new JournalSource(
            host, node.Positions, options => SystemdJournal.Open(options, node.Time)) { Alloy = alloy },
    };
}
