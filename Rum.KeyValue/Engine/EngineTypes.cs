global using EngineAllocator = Tsavorite.core.ObjectAllocator<Tsavorite.core.StoreFunctions<
    Garnet.common.GarnetKeyComparer,
    Garnet.server.GarnetRecordTriggers
>>;
global using EngineFunctions = Tsavorite.core.StoreFunctions<
    Garnet.common.GarnetKeyComparer,
    Garnet.server.GarnetRecordTriggers
>;
