using System.Collections;
using System.Globalization;
using Weir.Routing.Configuration.Binding;

namespace Weir.Routing.Pipeline.Components;

/// <summary>An address on which a component is configured to listen.</summary>
/// <param name="Host">The host as it is configured, without brackets.</param>
/// <param name="Port">0 lets the system choose a port.</param>
internal sealed record PortClaim(string Component, bool IsUdp, string Host, int Port)
{
    /// <summary>The claims of all blocks in the arguments that implement <see cref="IListenerOptions"/>.</summary>
    public static IEnumerable<PortClaim> FindAll(string component, object options)
    {
        var schema = RecordSchema.Of(options.GetType());
        if (options is IListenerOptions listener)
        {
            var names = listener.Listener;
            var address = $"{schema.Arguments[names.Address].Get(options)}";
            if (names.Port is not null) address += $":{schema.Arguments[names.Port].Get(options)}";
            var colon = address.LastIndexOf(':');
            if (colon >= 0 && int.TryParse(address[(colon + 1)..], CultureInfo.InvariantCulture, out var port))
                yield return new PortClaim(component, names.IsUdp, address[..colon].Trim('[', ']'), port);
        }

        foreach (var slot in schema.Blocks.Values)
        {
            var value = slot.Get(options);
            var blocks = value as IList ?? new[] { value };
            foreach (var claim in blocks.OfType<object>().SelectMany(block => FindAll(component, block)))
                yield return claim;
        }
    }

    public bool SharesPortWith(PortClaim other) => Port != 0 && Port == other.Port && IsUdp == other.IsUdp;
}
