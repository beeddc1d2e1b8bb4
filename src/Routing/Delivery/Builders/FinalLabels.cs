using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Delivery.Builders;

/// <summary>The labels and the tenant with which a stream leaves the node.</summary>
/// <param name="Visible">The labels without hidden ones. The set may be empty.</param>
/// <param name="Tenant">"" when the entry has none. The endpoint's own tenant is then used.</param>
internal readonly record struct FinalLabels(LabelSet Visible, string Tenant)
{
    /// <summary>The hidden label by which a stage sets an entry's tenant.</summary>
    public const string TenantLabel = "__tenant_id__";

    /// <param name="labels">Labels from the last component.</param>
    /// <param name="external">The external labels, which are added unless the entry already has them.</param>
    /// <param name="sets">The node's table of label sets.</param>
    public static FinalLabels Of(LabelSet labels, IReadOnlyList<Label> external, TenantChoice choice, LabelSets sets)
    {
        var merged = Merge(labels, external, sets);
        // Remove hidden labels here, so that streams that differ only in them are one object and share a partition.
        var visible = merged;
        foreach (var (name, _) in merged.Labels)
            if (name.StartsWith(LabelSet.HiddenPrefix, StringComparison.Ordinal)) visible = sets.Without(visible, name);
        return new FinalLabels(visible, GetTenant(merged, choice));
    }

    /// <summary>Returns the labels that are pushed. Loki rejects a stream without labels, so such a stream gets its
    /// source's id as <c>job</c>.</summary>
    /// <param name="source">The id of the source component; "" if it is unknown.</param>
    public LabelSet GetStream(string source, LabelSets sets) =>
        Visible.Count > 0 ? Visible : sets.Of([new Label("job", source.Length > 0 ? source : "weir")]);

    /// <param name="labels">The stream's labels, including the external labels.</param>
    public static string GetTenant(LabelSet labels, TenantChoice choice) =>
        labels.TryGet(TenantLabel, out var own) && own.Length > 0 ? own : choice.Choose(labels);

    /// <summary>Adds external labels as Promtail and Prometheus do: existing labels win.</summary>
    public static LabelSet Merge(LabelSet labels, IReadOnlyList<Label> external, LabelSets sets)
    {
        foreach (var (name, value) in external)
            if (!labels.TryGet(name, out _)) labels = sets.With(labels, name, value);
        return labels;
    }
}
