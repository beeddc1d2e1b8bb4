namespace Weir.Routing.Configuration.Binding;

/// <summary>Marks an argument that its record's validation does not read. The record is then validated even if the
/// value is unknown, as another component's export is in <c>weir validate</c>.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class UnreadAttribute : Attribute;
