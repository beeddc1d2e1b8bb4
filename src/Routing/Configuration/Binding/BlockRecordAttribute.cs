using System.Reflection;

namespace Weir.Routing.Configuration.Binding;

/// <summary>Lists a block record of the assembly, so that its types need not be scanned. The build generates these
/// attributes.</summary>
[AttributeUsage(AttributeTargets.Assembly, AllowMultiple = true)]
internal sealed class BlockRecordAttribute(Type record) : Attribute
{
    public Type Record => record;

    /// <summary>Returns the assembly's listed block records, or all its types if it lists none.</summary>
    public static Type[] FindIn(Assembly assembly) =>
        assembly.GetCustomAttributes<BlockRecordAttribute>().Select(one => one.Record).Distinct().ToArray()
            is { Length: > 0 } named ? named : assembly.GetTypes();
}
