namespace Weir.Routing.Configuration.Binding;

/// <summary>Marks an argument that its record's <see cref="IValidated.Validate"/> does not read. Normally a record is
/// not validated while one of its values is unknown, such as another component's export during <c>weir validate</c>. An
/// unknown value of this argument does not prevent the validation.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class UnreadAttribute : Attribute;
