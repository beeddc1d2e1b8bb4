namespace Weir.Routing.Configuration.Values;

/// <summary>Sets the name of an interface in error messages. By default, <c>ILogsReceiver</c> is
/// <c>LogsReceiver</c>.</summary>
[AttributeUsage(AttributeTargets.Interface)]
public sealed class TypeNameAttribute(string name) : Attribute
{
    /// <summary>The type's name in Alloy.</summary>
    public string Name => name;
}
