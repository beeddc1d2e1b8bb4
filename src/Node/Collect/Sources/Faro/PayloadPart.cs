using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Weir.Node.OperatingSystem.Http.Server;

namespace Weir.Node.Collect.Sources.Faro;

/// <summary>A JSON value in a request, read as in Alloy: names are case-insensitive, and a null or missing value reads
/// as empty. Reading a value as the wrong type throws <see cref="PushException"/>.</summary>
/// <param name="path">The value's path for error messages, such as <c>meta.app</c>.</param>
internal readonly struct PayloadPart(JsonElement value, string path)
{
    public bool IsMissing => value.ValueKind is JsonValueKind.Undefined or JsonValueKind.Null;

    public ReadOnlySpan<byte> Json => JsonMarshal.GetRawUtf8Value(value);

    public string Text => Has(JsonValueKind.String, "a string") ? value.GetString()! : "";

    public long Integer => !Has(JsonValueKind.Number, "a number") ? 0
        : value.TryGetInt64(out var number) ? number : throw Wrong("a whole number");

    public double Number => !Has(JsonValueKind.Number, "a number") ? 0
        : value.TryGetDouble(out var number) && double.IsFinite(number) ? number : throw Wrong("a finite number");

    public bool Truth => value.ValueKind != JsonValueKind.False && Has(JsonValueKind.True, "true or false");

    /// <summary>Gets a member of an object. If several members have the name, the last one wins.</summary>
    public PayloadPart this[string name]
    {
        get
        {
            var found = default(JsonElement);
            if (Has(JsonValueKind.Object, "an object"))
            {
                foreach (var member in value.EnumerateObject())
                {
                    if (Ascii.EqualsIgnoreCase(JsonMarshal.GetRawUtf8PropertyName(member), name)) found = member.Value;
                }
            }

            return new PayloadPart(found, path.Length == 0 ? name : $"{path}.{name}");
        }
    }

    /// <summary>The elements of an array.</summary>
    public IEnumerable<PayloadPart> Elements
    {
        get
        {
            var inner = $"{path}[]";
            return Has(JsonValueKind.Array, "an array")
                ? value.EnumerateArray().Select(element => new PayloadPart(element, inner)) : [];
        }
    }

    /// <summary>The members of an object with sender-defined names. Error messages do not include these
    /// names.</summary>
    public IEnumerable<(string Name, PayloadPart Value)> Members
    {
        get
        {
            var inner = $"{path}.*";
            return Has(JsonValueKind.Object, "an object")
                ? value.EnumerateObject().Select(member => (member.Name, new PayloadPart(member.Value, inner))) : [];
        }
    }

    public PushException Wrong(string wanted) =>
        new($"{(path.Length == 0 ? "the request" : path)} must be {wanted} in a Faro payload");

    private bool Has(JsonValueKind kind, string wanted) =>
        !IsMissing && (value.ValueKind == kind ? true : throw Wrong(wanted));
}
