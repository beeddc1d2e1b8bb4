namespace Weir.Support;

/// <summary>Marks a test that causes these faults through the code that detects them, and asserts their codes.
/// <c>FaultCatalogueTests</c> fails for a code that no test names here.</summary>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
public sealed class ProvokesAttribute(params string[] codes) : Attribute
{
    public IReadOnlyList<string> Codes => codes;
}
