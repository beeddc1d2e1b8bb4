using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Binding;

/// <summary>Binds a property to the attribute <c>name = value</c>. The property's initializer is the default.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class ArgumentAttribute(string name) : Attribute
{
    /// <summary>The argument's name in the configuration.</summary>
    public string Name => name;

    /// <summary>Whether the configuration must set the argument.</summary>
    public bool Required { get; init; }
}

/// <summary>Binds a property to the nested block <c>name { … }</c>. Its type is an option record, a nullable one, or a
/// read-only list of them for a block that may be repeated.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class BlockAttribute(string name) : Attribute
{
    /// <summary>The block's name in the configuration.</summary>
    public string Name => name;

    /// <summary>Whether the configuration must contain the block at least once.</summary>
    public bool Required { get; init; }
}

/// <summary>Binds a property to nested blocks of several kinds, in file order. Its type is a read-only list of an
/// interface. The allowed blocks are the implementations in the interface's assembly that have a
/// <see cref="BlockNameAttribute"/>, such as <c>stage.json</c>.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class BlockSequenceAttribute : Attribute;

/// <summary>Gives an options record its block name, such as <c>stage.json</c>, so that it can appear in a property with
/// <see cref="BlockSequenceAttribute"/>.</summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class BlockNameAttribute(string name) : Attribute
{
    /// <summary>The block's name in the configuration.</summary>
    public string Name => name;
}

/// <summary>Binds a string property to the label of its nested block, and makes the label required.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class LabelAttribute : Attribute;

/// <summary>Marks a property whose option record is flattened: its arguments and blocks appear directly in the
/// surrounding body.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class InlineAttribute : Attribute;

/// <summary>The inclusive limits of an option, in configuration syntax, such as <c>"1ms"</c>, <c>"1MiB"</c> or
/// <c>"10"</c>.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class RangeAttribute : Attribute
{
    /// <summary>The smallest allowed value; null for no lower limit.</summary>
    public string? Min { get; init; }

    /// <summary>The largest allowed value; null for no upper limit.</summary>
    public string? Max { get; init; }
}

/// <summary>Marks an option for which Promtail or Alloy accepts values outside its <see cref="RangeAttribute"/>, so
/// that such a value only gets a warning. Zero or less is bound as the default, and any other value as the nearest
/// limit.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class ClampedAttribute : Attribute;

/// <summary>Marks a duration that a timer waits for. Longer values are capped at <see cref="Max"/>, because people
/// write a year for "never", and timers throw for such a duration.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class WaitAttribute : Attribute
{
    /// <summary>The longest wait. Its milliseconds fit into an <see cref="int"/>.</summary>
    public static readonly TimeSpan Max = TimeSpan.FromDays(24);
}

/// <summary>Overrides the spelling of an enum value in the configuration. By default, <c>TailFromEnd</c> is
/// <c>tail_from_end</c>.</summary>
[AttributeUsage(AttributeTargets.Field)]
public sealed class SpellingAttribute(string text) : Attribute
{
    /// <summary>The value's spelling in the configuration.</summary>
    public string Text => text;
}

/// <summary>The configuration may write the values of this enum in any case, as Alloy allows.</summary>
[AttributeUsage(AttributeTargets.Enum)]
internal sealed class AnyCaseAttribute : Attribute;

/// <summary>Treats the empty string as an unset argument, as Alloy does, because <c>sys.env</c> returns it for an unset
/// variable.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class EmptyIsDefaultAttribute : Attribute
{
    public static bool AppliesTo(OptionSlot slot, Value value) =>
        value is StringValue { Text.Length: 0 } && IsDefined(slot.Property, typeof(EmptyIsDefaultAttribute));
}

/// <summary>Exposes a property of an exports record to other components under the given name.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class ExportAttribute(string name) : Attribute
{
    /// <summary>The export's name in the configuration.</summary>
    public string Name => name;
}

/// <summary>The stability level of a component. The node rejects components below its
/// <c>--stability.level</c>.</summary>
public enum Stability
{
    /// <summary>May change or be removed.</summary>
    Experimental,

    /// <summary>Likely to stay, but may still change.</summary>
    PublicPreview,

    /// <summary>Stable.</summary>
    GenerallyAvailable,
}

/// <summary>Marks the option record of the component with the given name.</summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class ComponentAttribute(string name) : Attribute
{
    /// <summary>The component's name in the configuration.</summary>
    public string Name => name;

    /// <summary>The type of the component's exports record, or null if it has no exports.</summary>
    public Type? Exports { get; init; }

    /// <summary>Whether the component can appear only once, without a label.</summary>
    public bool Singleton { get; init; }

    /// <summary>The component's stability level.</summary>
    public Stability Stability { get; init; } = Stability.GenerallyAvailable;
}

/// <summary>Marks the option record of a top-level block that configures the node itself, and has no label.</summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class ConfigurationBlockAttribute(string name) : Attribute
{
    /// <summary>The block's name in the configuration.</summary>
    public string Name => name;

    /// <summary>The type of the record that the block exports to the loader, or null. Other blocks cannot refer to
    /// it.</summary>
    public Type? Exports { get; init; }

    /// <summary>Whether the block may appear several times. Its bodies are then read as one.</summary>
    public bool IsRepeatable { get; init; }

    /// <summary>The block's stability level.</summary>
    public Stability Stability { get; init; } = Stability.GenerallyAvailable;
}
