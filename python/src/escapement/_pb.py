# Code generated from workers.proto by go generate. DO NOT EDIT.

import base64

from google.protobuf import descriptor_pool, message_factory

_pool = descriptor_pool.DescriptorPool()


def _message(name):
    return message_factory.GetMessageClass(_pool.FindMessageTypeByName(name))


_pool.AddSerializedFile(base64.b64decode(
    "Cg13b3JrZXJzLnByb3RvEg1lc2NhcGVtZW50LnYxIkgKEkFwcGVuZEl0ZW1zUmVxdWVzdBIYCgdzZXNz"
    "aW9uGAEgASgEUgdzZXNzaW9uEhgKB2NvbW1hbmQYAiABKAxSB2NvbW1hbmQiKwoTQXBwZW5kSXRlbXNS"
    "ZXNwb25zZRIUCgVjb2RlcxgBIAMoDVIFY29kZXMiUQoRUmVhZFN0cmVhbVJlcXVlc3QSEAoDcnVuGAEg"
    "ASgMUgNydW4SEgoEbmFtZRgCIAEoCVIEbmFtZRIWCgZvZmZzZXQYAyABKANSBm9mZnNldCJbChJSZWFk"
    "U3RyZWFtUmVzcG9uc2USLwoFaXRlbXMYASADKAsyGS5lc2NhcGVtZW50LnYxLlN0cmVhbUl0ZW1SBWl0"
    "ZW1zEhQKBWVuZGVkGAIgASgIUgVlbmRlZCJiCgpTdHJlYW1JdGVtEhAKA3J1bhgBIAEoDFIDcnVuEhIK"
    "BHN0ZXAYAiABKAlSBHN0ZXASGAoHYXR0ZW1wdBgDIAEoDVIHYXR0ZW1wdBIUCgV2YWx1ZRgEIAEoDFIF"
    "dmFsdWUiuwUKC09wZW5SZXF1ZXN0EhIKBG5hbWUYASABKAlSBG5hbWUSFAoFdGFza3MYAiADKAlSBXRh"
    "c2tzEhQKBXNsb3RzGAMgASgNUgVzbG90cxIYCgdwcm9jZXNzGAQgASgGUgdwcm9jZXNzEhIKBGxhc3QY"
    "BSABKARSBGxhc3QSGgoIcGF0aWVuY2UYBiABKANSCHBhdGllbmNlEhAKA2FwcBgHIAEoCVIDYXBwEh4K"
    "CmdlbmVyYXRpb24YCCABKARSCmdlbmVyYXRpb24SFgoGcXVldWVzGAkgAygJUgZxdWV1ZXMSFAoFbGV2"
    "ZWwYCiABKA1SBWxldmVsEj4KBmxhYmVscxgLIAMoCzImLmVzY2FwZW1lbnQudjEuT3BlblJlcXVlc3Qu"
    "TGFiZWxzRW50cnlSBmxhYmVscxJHCglyZXNvdXJjZXMYDCADKAsyKS5lc2NhcGVtZW50LnYxLk9wZW5S"
    "ZXF1ZXN0LlJlc291cmNlc0VudHJ5UglyZXNvdXJjZXMSFAoFcGFja3MYDSABKAhSBXBhY2tzEkQKCGRl"
    "ZmF1bHRzGB4gAygLMiguZXNjYXBlbWVudC52MS5PcGVuUmVxdWVzdC5EZWZhdWx0c0VudHJ5UghkZWZh"
    "dWx0cxInCg9kZWZhdWx0X3JlY29yZHMYHyABKAxSDmRlZmF1bHRSZWNvcmRzGjkKC0xhYmVsc0VudHJ5"
    "EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZhbHVlGAIgASgJUgV2YWx1ZToCOAEaPAoOUmVzb3VyY2VzRW50"
    "cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKA1SBXZhbHVlOgI4ARo7Cg1EZWZhdWx0c0Vu"
    "dHJ5EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZhbHVlGAIgASgJUgV2YWx1ZToCOAEijAEKDE9wZW5SZXNw"
    "b25zZRIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEh8KC21heF9wYXlsb2FkGAIgASgNUgptYXhQYXls"
    "b2FkEhgKB2NsdXN0ZXIYAyABKAlSB2NsdXN0ZXISJwoPZGVmYXVsdHNfc3RvcmVkGB4gASgIUg5kZWZh"
    "dWx0c1N0b3JlZCLhAQoSU2V0RGVmYXVsdHNSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24S"
    "SwoIZGVmYXVsdHMYAiADKAsyLy5lc2NhcGVtZW50LnYxLlNldERlZmF1bHRzUmVxdWVzdC5EZWZhdWx0"
    "c0VudHJ5UghkZWZhdWx0cxInCg9kZWZhdWx0X3JlY29yZHMYAyABKAxSDmRlZmF1bHRSZWNvcmRzGjsK"
    "DURlZmF1bHRzRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKAlSBXZhbHVlOgI4ASIV"
    "ChNTZXREZWZhdWx0c1Jlc3BvbnNlItwCCg5EZWNsYXJlUmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdz"
    "ZXNzaW9uEjEKBWZpbGVzGAIgAygLMhsuZXNjYXBlbWVudC52MS5TY2hlZHVsZUZpbGVSBWZpbGVzEjsK"
    "CXNjaGVkdWxlcxgDIAMoCzIdLmVzY2FwZW1lbnQudjEuU2NoZWR1bGVSZWNvcmRSCXNjaGVkdWxlcxJB"
    "CgZxdWV1ZXMYBCADKAsyKS5lc2NhcGVtZW50LnYxLkRlY2xhcmVSZXF1ZXN0LlF1ZXVlc0VudHJ5UgZx"
    "dWV1ZXMSFAoFcHJ1bmUYBSABKAhSBXBydW5lEhIKBHpvbmUYBiABKAlSBHpvbmUSGAoHY2x1c3RlchgH"
    "IAEoCVIHY2x1c3Rlcho5CgtRdWV1ZXNFbnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEo"
    "CVIFdmFsdWU6AjgBIjYKDFNjaGVkdWxlRmlsZRISCgRuYW1lGAEgASgJUgRuYW1lEhIKBGRhdGEYAiAB"
    "KAxSBGRhdGEiQwoOU2NoZWR1bGVSZWNvcmQSGAoHY29tbWFuZBgBIAEoDFIHY29tbWFuZBIXCgdieV9u"
    "YW1lGAIgASgNUgZieU5hbWUiRwoPRGVjbGFyZVJlc3BvbnNlEhoKCHdhcm5pbmdzGAEgAygJUgh3YXJu"
    "aW5ncxIYCgdwZW5kaW5nGAIgASgJUgdwZW5kaW5nItMBCgpGcm9tV29ya2VyEi8KBmF0dGFjaBgBIAEo"
    "CzIVLmVzY2FwZW1lbnQudjEuQXR0YWNoSABSBmF0dGFjaBIvCgZjcmVkaXQYAiABKAsyFS5lc2NhcGVt"
    "ZW50LnYxLkNyZWRpdEgAUgZjcmVkaXQSKQoEcGluZxgDIAEoCzITLmVzY2FwZW1lbnQudjEuUGluZ0gA"
    "UgRwaW5nEi8KBnJldGlyZRgEIAEoCzIVLmVzY2FwZW1lbnQudjEuUmV0aXJlSABSBnJldGlyZUIHCgVm"
    "cmFtZSL4AgoKRnJvbUxlYWRlchI1CghhdHRhY2hlZBgBIAEoCzIXLmVzY2FwZW1lbnQudjEuQXR0YWNo"
    "ZWRIAFIIYXR0YWNoZWQSMgoHcmVmdXNlZBgCIAEoCzIWLmVzY2FwZW1lbnQudjEuUmVmdXNlZEgAUgdy"
    "ZWZ1c2VkEi8KBmFzc2lnbhgDIAEoCzIVLmVzY2FwZW1lbnQudjEuQXNzaWduSABSBmFzc2lnbhIvCgZj"
    "YW5jZWwYBCABKAsyFS5lc2NhcGVtZW50LnYxLkNhbmNlbEgAUgZjYW5jZWwSKQoEcG9uZxgFIAEoCzIT"
    "LmVzY2FwZW1lbnQudjEuUG9uZ0gAUgRwb25nEjIKB3JldGlyZWQYBiABKAsyFi5lc2NhcGVtZW50LnYx"
    "LlJldGlyZWRIAFIHcmV0aXJlZBI1CghmcmFnbWVudBgUIAEoCzIXLmVzY2FwZW1lbnQudjEuRnJhZ21l"
    "bnRIAFIIZnJhZ21lbnRCBwoFZnJhbWUiMgoIRnJhZ21lbnQSEgoEZGF0YRgBIAEoDFIEZGF0YRISCgRs"
    "YXN0GAIgASgIUgRsYXN0ItACCgZBdHRhY2gSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhISCgR0ZXJt"
    "GAIgASgEUgR0ZXJtEi0KBmNyZWRpdBgDIAEoCzIVLmVzY2FwZW1lbnQudjEuQ3JlZGl0UgZjcmVkaXQS"
    "KAoEaGVsZBgEIAMoCzIULmVzY2FwZW1lbnQudjEuTGVhc2VSBGhlbGQSGAoHcmVjb3JkcxgFIAEoCFIH"
    "cmVjb3JkcxIYCgdjbHVzdGVyGAYgASgJUgdjbHVzdGVyEhwKCWZyYWdtZW50cxgUIAEoCFIJZnJhZ21l"
    "bnRzEi0KEmhlYXJ0YmVhdF90aW1lb3V0cxgoIAEoCFIRaGVhcnRiZWF0VGltZW91dHMSPgobYXNzaWdu"
    "ZWRfaGVhcnRiZWF0X3RpbWVvdXRzGCkgASgIUhlhc3NpZ25lZEhlYXJ0YmVhdFRpbWVvdXRzIkwKBkNy"
    "ZWRpdBIQCgNhbnkYASABKA1SA2FueRIaCghjcml0aWNhbBgCIAEoDVIIY3JpdGljYWwSFAoFc2xvdHMY"
    "AyABKA1SBXNsb3RzIoUBCgRQaW5nEhIKBHNlbnQYASABKANSBHNlbnQSEgoEd2FsbBgCIAEoA1IEd2Fs"
    "bBInCgRzYWlkGAMgAygLMhMuZXNjYXBlbWVudC52MS5TYWlkUgRzYWlkEhQKBXBhdXNlGAQgASgDUgVw"
    "YXVzZRIWCgZoZWFsdGgYBSABKA1SBmhlYWx0aCJMCgRTYWlkEhQKBWZlbmNlGAEgASgEUgVmZW5jZRIa"
    "Cghwcm9ncmVzcxgCIAEoAVIIcHJvZ3Jlc3MSEgoEbm90ZRgDIAEoCVIEbm90ZSIICgZSZXRpcmUiSgoI"
    "QXR0YWNoZWQSEgoEdGVybRgBIAEoBFIEdGVybRIqCgVlbmRlZBgCIAMoCzIULmVzY2FwZW1lbnQudjEu"
    "RW5kZWRSBWVuZGVkIncKB1JlZnVzZWQSLAoDd2h5GAEgASgOMhouZXNjYXBlbWVudC52MS5SZWZ1c2Vk"
    "LldoeVIDd2h5Ij4KA1doeRILCgdVTktOT1dOEAASDwoLTk9UX0xFQURJTkcQARIOCgpOT19TRVNTSU9O"
    "EAISCQoFRU5ERUQQAyJhCgZBc3NpZ24SDgoCYXQYASABKANSAmF0Ei0KBHJ1bnMYAiADKAsyGS5lc2Nh"
    "cGVtZW50LnYxLkFzc2lnbm1lbnRSBHJ1bnMSGAoHcmVjb3JkcxgDIAEoDFIHcmVjb3JkcyK+BQoKQXNz"
    "aWdubWVudBIQCgNydW4YASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2USEAoDZHVlGAMgASgD"
    "UgNkdWUSEgoEdGFzaxgEIAEoCVIEdGFzaxIUCgVpbnB1dBgFIAEoDFIFaW5wdXQSGAoHYXR0ZW1wdBgG"
    "IAEoDVIHYXR0ZW1wdBIYCgd0aW1lb3V0GAcgASgDUgd0aW1lb3V0EhoKCHNjaGVkdWxlGAggASgJUghz"
    "Y2hlZHVsZRIhCgxzY2hlZHVsZWRfYXQYCSABKANSC3NjaGVkdWxlZEF0EiAKC3RyYWNlcGFyZW50GAog"
    "ASgJUgt0cmFjZXBhcmVudBIeCgpjaGVja3BvaW50GAsgASgMUgpjaGVja3BvaW50EjcKBG1ldGEYDCAD"
    "KAsyIy5lc2NhcGVtZW50LnYxLkFzc2lnbm1lbnQuTWV0YUVudHJ5UgRtZXRhEjcKBHVzZXMYDSADKAsy"
    "Iy5lc2NhcGVtZW50LnYxLkFzc2lnbm1lbnQuVXNlc0VudHJ5UgR1c2VzEicKD2lkZW1wb3RlbmN5X2tl"
    "eRgOIAEoDFIOaWRlbXBvdGVuY3lLZXkSHAoJZXhjbHVzaXZlGA8gASgIUglleGNsdXNpdmUSIAoMYXRf"
    "bW9zdF9vbmNlGBAgASgIUgphdE1vc3RPbmNlEh0KCmlucHV0X2Zyb20YESABKAxSCWlucHV0RnJvbRIr"
    "ChFoZWFydGJlYXRfdGltZW91dBgSIAEoA1IQaGVhcnRiZWF0VGltZW91dBo3CglNZXRhRW50cnkSEAoD"
    "a2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKAlSBXZhbHVlOgI4ARo3CglVc2VzRW50cnkSEAoDa2V5"
    "GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKA1SBXZhbHVlOgI4ASI0CgZDYW5jZWwSKgoFZW5kZWQYASAD"
    "KAsyFC5lc2NhcGVtZW50LnYxLkVuZGVkUgVlbmRlZCJ0CgRQb25nEhIKBHNlbnQYASABKANSBHNlbnQS"
    "GwoJc2VudF93YWxsGAIgASgDUghzZW50V2FsbBIQCgNnb3QYAyABKANSA2dvdBIZCghnb3Rfd2FsbBgE"
    "IAEoA1IHZ290V2FsbBIOCgJhdBgFIAEoA1ICYXQiCQoHUmV0aXJlZCIvCgVMZWFzZRIQCgNydW4YASAB"
    "KAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2UipQEKBUVuZGVkEhAKA3J1bhgBIAEoDFIDcnVuEhQK"
    "BWZlbmNlGAIgASgEUgVmZW5jZRIqCgN3aHkYAyABKA4yGC5lc2NhcGVtZW50LnYxLkVuZGVkLldoeVID"
    "d2h5IkgKA1doeRILCgdVTktOT1dOEAASCAoETE9TVBABEgwKCENBTkNFTEVEEAISDQoJVElNRURfT1VU"
    "EAMSDQoJUFJFRU1QVEVEEAQi5AMKBlJlcG9ydBIQCgNydW4YASABKAxSA3J1bhIUCgVmZW5jZRgCIAEo"
    "BFIFZmVuY2USNwoHb3V0Y29tZRgDIAEoDjIdLmVzY2FwZW1lbnQudjEuUmVwb3J0Lk91dGNvbWVSB291"
    "dGNvbWUSGAoHc3RhcnRlZBgEIAEoA1IHc3RhcnRlZBIaCghmaW5pc2hlZBgFIAEoA1IIZmluaXNoZWQS"
    "FgoGcmVzdWx0GAYgASgMUgZyZXN1bHQSFAoFZXJyb3IYByABKAlSBWVycm9yEhoKCHBhbmlja2VkGAgg"
    "ASgIUghwYW5pY2tlZBIUCgVkZWxheRgJIAEoA1IFZGVsYXkSLgoTaGVhcnRiZWF0X3RpbWVkX291dBgK"
    "IAEoCFIRaGVhcnRiZWF0VGltZWRPdXQisgEKB091dGNvbWUSCwoHVU5LTk9XThAAEg0KCVNVQ0NFRURF"
    "RBABEgoKBkZBSUxFRBACEg0KCVBFUk1BTkVOVBADEg8KC1JFVFJZX0FGVEVSEAQSCwoHU05PT1pFRBAF"
    "EgwKCFJFTEVBU0VEEAYSDwoLSU5URVJSVVBURUQQBxIMCghDQU5DRUxFRBAJEg4KClVOUkVBREFCTEUQ"
    "ChIJCgVXQUlUUxALEgoKBk1JU0ZJVBANInQKDVJlcG9ydFJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIH"
    "c2Vzc2lvbhIvCgdyZXBvcnRzGAIgAygLMhUuZXNjYXBlbWVudC52MS5SZXBvcnRSB3JlcG9ydHMSGAoH"
    "cmVjb3JkcxgDIAEoDFIHcmVjb3JkcyIkCg5SZXBvcnRSZXNwb25zZRISCgRsYXRlGAEgAygNUgRsYXRl"
    "ImkKEUNoZWNrcG9pbnRSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SEAoDcnVuGAIgASgM"
    "UgNydW4SFAoFZmVuY2UYAyABKARSBWZlbmNlEhIKBGRhdGEYBCABKAxSBGRhdGEiFAoSQ2hlY2twb2lu"
    "dFJlc3BvbnNlIlkKClNheVJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIxCghzcGVlY2hl"
    "cxgCIAMoCzIVLmVzY2FwZW1lbnQudjEuU3BlZWNoUghzcGVlY2hlcyKNAQoGU3BlZWNoEhAKA3J1bhgB"
    "IAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZRIYCgdhdHRlbXB0GAMgASgNUgdhdHRlbXB0EhYK"
    "Bm9mZnNldBgEIAEoA1IGb2Zmc2V0EikKBWxpbmVzGAUgAygLMhMuZXNjYXBlbWVudC52MS5MaW5lUgVs"
    "aW5lcyJ0CgRMaW5lEhYKBm51bWJlchgBIAEoA1IGbnVtYmVyEhIKBHRpbWUYAiABKANSBHRpbWUSFgoG"
    "c291cmNlGAMgASgJUgZzb3VyY2USFAoFbGV2ZWwYBCABKBFSBWxldmVsEhIKBHRleHQYBSABKAlSBHRl"
    "eHQiDQoLU2F5UmVzcG9uc2UieQoLV2FpdFJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIQ"
    "CgNydW4YAiABKAxSA3J1bhIUCgVmZW5jZRgDIAEoBFIFZmVuY2USFAoFcXVldWUYBCABKAlSBXF1ZXVl"
    "EhIKBGJhY2sYBSABKAhSBGJhY2siJAoMV2FpdFJlc3BvbnNlEhQKBWFnYWluGAEgASgIUgVhZ2FpbiLE"
    "AgoMU3RlcHNSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SEAoDcnVuGAIgASgMUgNydW4S"
    "FAoFZmVuY2UYAyABKARSBWZlbmNlEhIKA2FkZBgEIAEoDEgAUgNhZGQSEgoDZ2V0GAUgASgMSABSA2dl"
    "dBIWCgVhd2FpdBgGIAEoDEgAUgVhd2FpdBIYCgZjYW5jZWwYByABKAxIAFIGY2FuY2VsEhQKBGxpdmUY"
    "CCABKA1IAFIEbGl2ZRIWCgVsZXZlbBgUIAEoCEgAUgVsZXZlbBItChFicm9hZGNhc3RfdGFyZ2V0cxgV"
    "IAEoCEgAUhBicm9hZGNhc3RUYXJnZXRzEh4KCWluaGVyaXRlZBgWIAEoCUgAUglpbmhlcml0ZWQSFAoE"
    "cGFnZRgXIAEoDEgAUgRwYWdlQgUKA2FzayL2AQoNU3RlcHNSZXNwb25zZRIWCgZyZWNvcmQYASABKAxS"
    "BnJlY29yZBIWCgZtaXNzZWQYAiABKAhSBm1pc3NlZBISCgRsaXZlGAMgAygMUgRsaXZlEhIKBGxhc3QY"
    "BCABKA1SBGxhc3QSFAoFbGV2ZWwYFCABKA1SBWxldmVsEisKEWJyb2FkY2FzdF90YXJnZXRzGBUgASgM"
    "UhBicm9hZGNhc3RUYXJnZXRzEhgKB3NldHRsZWQYFiADKAxSB3NldHRsZWQSHAoJdW5zZXR0bGVkGBcg"
    "AygMUgl1bnNldHRsZWQSEgoEbmV4dBgYIAEoDFIEbmV4dCIoCgxDbG9zZVJlcXVlc3QSGAoHc2Vzc2lv"
    "bhgBIAEoBFIHc2Vzc2lvbiIPCg1DbG9zZVJlc3BvbnNlIpoBCg5FbnF1ZXVlUmVxdWVzdBIUCgVjYWxs"
    "cxgBIAEoDFIFY2FsbHMSIAoLdHJhY2VwYXJlbnQYAiABKAlSC3RyYWNlcGFyZW50EisKBHJ1bnMYAyAD"
    "KAsyFy5lc2NhcGVtZW50LnYxLk5hbWVkUnVuUgRydW5zEiMKDXRyYWNlX2NvbnRleHQYHiABKAlSDHRy"
    "YWNlQ29udGV4dCKcAQoITmFtZWRSdW4SDgoCaWQYASABKAxSAmlkEhIKBHRhc2sYAiABKAlSBHRhc2sS"
    "FAoFaW5wdXQYAyABKAxSBWlucHV0EhgKB29wdGlvbnMYBCABKAlSB29wdGlvbnMSFAoFZGVsYXkYBSAB"
    "KANSBWRlbGF5Eg4KAmF0GAYgASgDUgJhdBIWCgZ1bmlxdWUYByABKAlSBnVuaXF1ZSJdCg9FbnF1ZXVl"
    "UmVzcG9uc2USNgoIZXhpc3RpbmcYASADKAsyGi5lc2NhcGVtZW50LnYxLkV4aXN0aW5nUnVuUghleGlz"
    "dGluZxISCgRydW5zGAIgAygMUgRydW5zIlkKClJ1blJlcXVlc3QSEAoDcnVuGAEgASgMUgNydW4SFgoG"
    "d2FpdGVyGAIgASgMUgZ3YWl0ZXISIQoMd2FpdGVyX2ZlbmNlGAMgASgEUgt3YWl0ZXJGZW5jZSIfCgtS"
    "dW5SZXNwb25zZRIQCgNydW4YASABKAxSA3J1biJLCgtGaW5kUmVxdWVzdBISCgR0YXNrGAEgASgJUgR0"
    "YXNrEhAKA2tleRgCIAEoCVIDa2V5EhYKBnRlbmFudBgDIAEoCVIGdGVuYW50IiAKDEZpbmRSZXNwb25z"
    "ZRIQCgNydW4YASABKAxSA3J1biJICgxXYXRjaFJlcXVlc3QSEAoDcnVuGAEgASgMUgNydW4SFAoFZmVu"
    "Y2UYAiABKARSBWZlbmNlEhAKA3NlcRgDIAEoBFIDc2VxInoKDVdhdGNoUmVzcG9uc2USLwoEbmV4dBgB"
    "IAEoCzIbLmVzY2FwZW1lbnQudjEuV2F0Y2hSZXF1ZXN0UgRuZXh0EhwKCXB1Ymxpc2hlchgCIAEoDFIJ"
    "cHVibGlzaGVyEhoKCGZpbmlzaGVkGAMgASgIUghmaW5pc2hlZCIlCgtMaXN0UmVxdWVzdBIWCgZmaWx0"
    "ZXIYASABKAxSBmZpbHRlciI2CgxMaXN0UmVzcG9uc2USEgoEcnVucxgBIAMoDFIEcnVucxISCgRtb3Jl"
    "GAIgASgIUgRtb3JlIhAKDkNhbmNlbFJlc3BvbnNlIoYBCg1TaWduYWxSZXF1ZXN0EhAKA3J1bhgBIAEo"
    "DFIDcnVuEhIKBG5hbWUYAiABKAlSBG5hbWUSFAoFdmFsdWUYAyABKAxSBXZhbHVlEjkKCGV4dGVuZGVk"
    "GBQgASgLMh0uZXNjYXBlbWVudC52MS5FeHRlbmRlZFNpZ25hbFIIZXh0ZW5kZWQiZAoORXh0ZW5kZWRT"
    "aWduYWwSEgoEbmFtZRgBIAEoCVIEbmFtZRIQCgNrZXkYAiABKAlSA2tleRIUCgVzdGFydBgDIAEoDFIF"
    "c3RhcnQSFgoGc2VuZGVyGAQgASgMUgZzZW5kZXIiOAoOU2lnbmFsUmVzcG9uc2USEAoDcnVuGBQgASgM"
    "UgNydW4SFAoFYWdhaW4YFSABKAhSBWFnYWluIiIKDlVwZGF0ZVJlc3BvbnNlEhAKA3J1bhgBIAEoDFID"
    "cnVuIksKEUF3YWl0UmVwbHlSZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhIKBG5hbWUYAiABKAlSBG5h"
    "bWUSEAoDa2V5GAMgASgJUgNrZXkiKgoSQXdhaXRSZXBseVJlc3BvbnNlEhQKBXJlcGx5GAEgASgMUgVy"
    "ZXBseSJlCgtMb2dzUmVxdWVzdBIQCgNydW4YASABKAxSA3J1bhIYCgdhdHRlbXB0GAIgASgNUgdhdHRl"
    "bXB0EhIKBGxhc3QYAyABKA1SBGxhc3QSFgoGZm9sbG93GAQgASgIUgZmb2xsb3ciQQoMTG9nc1Jlc3Bv"
    "bnNlEjEKCHNwZWVjaGVzGAEgAygLMhUuZXNjYXBlbWVudC52MS5TcGVlY2hSCHNwZWVjaGVzInQKBUZh"
    "dWx0EhIKBG5hbWUYASABKAlSBG5hbWUSEAoDa2V5GAIgASgJUgNrZXkSEAoDcnVuGAMgASgMUgNydW4S"
    "EgoEd2hhdBgEIAEoCVIEd2hhdBIfCgtyZXRyeV9hZnRlchgFIAEoA1IKcmV0cnlBZnRlciJLCgtFeGlz"
    "dGluZ1J1bhISCgRjYWxsGAEgASgNUgRjYWxsEhAKA3J1bhgCIAEoDFIDcnVuEhYKBm1lcmdlZBgDIAEo"
    "CFIGbWVyZ2VkIi0KEVJlc2NoZWR1bGVSZXF1ZXN0EhgKB2NvbW1hbmQYASABKAxSB2NvbW1hbmQiFAoS"
    "UmVzY2hlZHVsZVJlc3BvbnNlMq0ECgdXb3JrZXJzEj8KBE9wZW4SGi5lc2NhcGVtZW50LnYxLk9wZW5S"
    "ZXF1ZXN0GhsuZXNjYXBlbWVudC52MS5PcGVuUmVzcG9uc2USQAoEV29yaxIZLmVzY2FwZW1lbnQudjEu"
    "RnJvbVdvcmtlchoZLmVzY2FwZW1lbnQudjEuRnJvbUxlYWRlcigBMAESRQoGUmVwb3J0EhwuZXNjYXBl"
    "bWVudC52MS5SZXBvcnRSZXF1ZXN0Gh0uZXNjYXBlbWVudC52MS5SZXBvcnRSZXNwb25zZRJRCgpDaGVj"
    "a3BvaW50EiAuZXNjYXBlbWVudC52MS5DaGVja3BvaW50UmVxdWVzdBohLmVzY2FwZW1lbnQudjEuQ2hl"
    "Y2twb2ludFJlc3BvbnNlEjwKA1NheRIZLmVzY2FwZW1lbnQudjEuU2F5UmVxdWVzdBoaLmVzY2FwZW1l"
    "bnQudjEuU2F5UmVzcG9uc2USPwoEV2FpdBIaLmVzY2FwZW1lbnQudjEuV2FpdFJlcXVlc3QaGy5lc2Nh"
    "cGVtZW50LnYxLldhaXRSZXNwb25zZRJCCgVTdGVwcxIbLmVzY2FwZW1lbnQudjEuU3RlcHNSZXF1ZXN0"
    "GhwuZXNjYXBlbWVudC52MS5TdGVwc1Jlc3BvbnNlEkIKBUNsb3NlEhsuZXNjYXBlbWVudC52MS5DbG9z"
    "ZVJlcXVlc3QaHC5lc2NhcGVtZW50LnYxLkNsb3NlUmVzcG9uc2UyrgEKDERlY2xhcmF0aW9ucxJUCgtT"
    "ZXREZWZhdWx0cxIhLmVzY2FwZW1lbnQudjEuU2V0RGVmYXVsdHNSZXF1ZXN0GiIuZXNjYXBlbWVudC52"
    "MS5TZXREZWZhdWx0c1Jlc3BvbnNlEkgKB0RlY2xhcmUSHS5lc2NhcGVtZW50LnYxLkRlY2xhcmVSZXF1"
    "ZXN0Gh4uZXNjYXBlbWVudC52MS5EZWNsYXJlUmVzcG9uc2Uy3QMKBFJ1bnMSSAoHRW5xdWV1ZRIdLmVz"
    "Y2FwZW1lbnQudjEuRW5xdWV1ZVJlcXVlc3QaHi5lc2NhcGVtZW50LnYxLkVucXVldWVSZXNwb25zZRI8"
    "CgNHZXQSGS5lc2NhcGVtZW50LnYxLlJ1blJlcXVlc3QaGi5lc2NhcGVtZW50LnYxLlJ1blJlc3BvbnNl"
    "Ej4KBUF3YWl0EhkuZXNjYXBlbWVudC52MS5SdW5SZXF1ZXN0GhouZXNjYXBlbWVudC52MS5SdW5SZXNw"
    "b25zZRI/CgRMaXN0EhouZXNjYXBlbWVudC52MS5MaXN0UmVxdWVzdBobLmVzY2FwZW1lbnQudjEuTGlz"
    "dFJlc3BvbnNlEkIKBkNhbmNlbBIZLmVzY2FwZW1lbnQudjEuUnVuUmVxdWVzdBodLmVzY2FwZW1lbnQu"
    "djEuQ2FuY2VsUmVzcG9uc2USRQoGU2lnbmFsEhwuZXNjYXBlbWVudC52MS5TaWduYWxSZXF1ZXN0Gh0u"
    "ZXNjYXBlbWVudC52MS5TaWduYWxSZXNwb25zZRJBCgRMb2dzEhouZXNjYXBlbWVudC52MS5Mb2dzUmVx"
    "dWVzdBobLmVzY2FwZW1lbnQudjEuTG9nc1Jlc3BvbnNlMAEyXwoKUnVuVXBkYXRlcxJRCgpSZXNjaGVk"
    "dWxlEiAuZXNjYXBlbWVudC52MS5SZXNjaGVkdWxlUmVxdWVzdBohLmVzY2FwZW1lbnQudjEuUmVzY2hl"
    "ZHVsZVJlc3BvbnNlMrIBCgdTdHJlYW1zElQKC0FwcGVuZEl0ZW1zEiEuZXNjYXBlbWVudC52MS5BcHBl"
    "bmRJdGVtc1JlcXVlc3QaIi5lc2NhcGVtZW50LnYxLkFwcGVuZEl0ZW1zUmVzcG9uc2USUQoKUmVhZFN0"
    "cmVhbRIgLmVzY2FwZW1lbnQudjEuUmVhZFN0cmVhbVJlcXVlc3QaIS5lc2NhcGVtZW50LnYxLlJlYWRT"
    "dHJlYW1SZXNwb25zZTKQAQoJUnVuTG9va3VwEj8KBEZpbmQSGi5lc2NhcGVtZW50LnYxLkZpbmRSZXF1"
    "ZXN0GhsuZXNjYXBlbWVudC52MS5GaW5kUmVzcG9uc2USQgoFV2F0Y2gSGy5lc2NhcGVtZW50LnYxLldh"
    "dGNoUmVxdWVzdBocLmVzY2FwZW1lbnQudjEuV2F0Y2hSZXNwb25zZTKrAQoPV29ya2Zsb3dVcGRhdGVz"
    "EkUKBlVwZGF0ZRIcLmVzY2FwZW1lbnQudjEuU2lnbmFsUmVxdWVzdBodLmVzY2FwZW1lbnQudjEuVXBk"
    "YXRlUmVzcG9uc2USUQoKQXdhaXRSZXBseRIgLmVzY2FwZW1lbnQudjEuQXdhaXRSZXBseVJlcXVlc3Qa"
    "IS5lc2NhcGVtZW50LnYxLkF3YWl0UmVwbHlSZXNwb25zZUI7WjlnaXRodWIuY29tL2VzY2FwZW1lbnQt"
    "Z28vc2NoZWR1bGVyL3dvcmtlci9yZW1vdGUvcmVtb3RlcGJiBnByb3RvMw=="
))
AppendItemsRequest = _message("escapement.v1.AppendItemsRequest")
AppendItemsResponse = _message("escapement.v1.AppendItemsResponse")
ReadStreamRequest = _message("escapement.v1.ReadStreamRequest")
ReadStreamResponse = _message("escapement.v1.ReadStreamResponse")
StreamItem = _message("escapement.v1.StreamItem")
OpenRequest = _message("escapement.v1.OpenRequest")
OpenResponse = _message("escapement.v1.OpenResponse")
SetDefaultsRequest = _message("escapement.v1.SetDefaultsRequest")
SetDefaultsResponse = _message("escapement.v1.SetDefaultsResponse")
DeclareRequest = _message("escapement.v1.DeclareRequest")
ScheduleFile = _message("escapement.v1.ScheduleFile")
ScheduleRecord = _message("escapement.v1.ScheduleRecord")
DeclareResponse = _message("escapement.v1.DeclareResponse")
FromWorker = _message("escapement.v1.FromWorker")
FromLeader = _message("escapement.v1.FromLeader")
Fragment = _message("escapement.v1.Fragment")
Attach = _message("escapement.v1.Attach")
Credit = _message("escapement.v1.Credit")
Ping = _message("escapement.v1.Ping")
Said = _message("escapement.v1.Said")
Retire = _message("escapement.v1.Retire")
Attached = _message("escapement.v1.Attached")
Refused = _message("escapement.v1.Refused")
Assign = _message("escapement.v1.Assign")
Assignment = _message("escapement.v1.Assignment")
Cancel = _message("escapement.v1.Cancel")
Pong = _message("escapement.v1.Pong")
Retired = _message("escapement.v1.Retired")
Lease = _message("escapement.v1.Lease")
Ended = _message("escapement.v1.Ended")
Report = _message("escapement.v1.Report")
ReportRequest = _message("escapement.v1.ReportRequest")
ReportResponse = _message("escapement.v1.ReportResponse")
CheckpointRequest = _message("escapement.v1.CheckpointRequest")
CheckpointResponse = _message("escapement.v1.CheckpointResponse")
SayRequest = _message("escapement.v1.SayRequest")
Speech = _message("escapement.v1.Speech")
Line = _message("escapement.v1.Line")
SayResponse = _message("escapement.v1.SayResponse")
WaitRequest = _message("escapement.v1.WaitRequest")
WaitResponse = _message("escapement.v1.WaitResponse")
StepsRequest = _message("escapement.v1.StepsRequest")
StepsResponse = _message("escapement.v1.StepsResponse")
CloseRequest = _message("escapement.v1.CloseRequest")
CloseResponse = _message("escapement.v1.CloseResponse")
EnqueueRequest = _message("escapement.v1.EnqueueRequest")
NamedRun = _message("escapement.v1.NamedRun")
EnqueueResponse = _message("escapement.v1.EnqueueResponse")
RunRequest = _message("escapement.v1.RunRequest")
RunResponse = _message("escapement.v1.RunResponse")
FindRequest = _message("escapement.v1.FindRequest")
FindResponse = _message("escapement.v1.FindResponse")
WatchRequest = _message("escapement.v1.WatchRequest")
WatchResponse = _message("escapement.v1.WatchResponse")
ListRequest = _message("escapement.v1.ListRequest")
ListResponse = _message("escapement.v1.ListResponse")
CancelResponse = _message("escapement.v1.CancelResponse")
SignalRequest = _message("escapement.v1.SignalRequest")
ExtendedSignal = _message("escapement.v1.ExtendedSignal")
SignalResponse = _message("escapement.v1.SignalResponse")
UpdateResponse = _message("escapement.v1.UpdateResponse")
AwaitReplyRequest = _message("escapement.v1.AwaitReplyRequest")
AwaitReplyResponse = _message("escapement.v1.AwaitReplyResponse")
LogsRequest = _message("escapement.v1.LogsRequest")
LogsResponse = _message("escapement.v1.LogsResponse")
Fault = _message("escapement.v1.Fault")
ExistingRun = _message("escapement.v1.ExistingRun")
RescheduleRequest = _message("escapement.v1.RescheduleRequest")
RescheduleResponse = _message("escapement.v1.RescheduleResponse")

_pool.AddSerializedFile(base64.b64decode(
    "CgxzdGF0dXMucHJvdG8SEWVzY2FwZW1lbnQucHl0aG9uIkMKBlN0YXR1cxI5CgdkZXRhaWxzGAMgAygL"
    "Mh8uZXNjYXBlbWVudC5weXRob24uU3RhdHVzRGV0YWlsUgdkZXRhaWxzIj8KDFN0YXR1c0RldGFpbBIZ"
    "Cgh0eXBlX3VybBgBIAEoCVIHdHlwZVVybBIUCgV2YWx1ZRgCIAEoDFIFdmFsdWViBnByb3RvMw=="
))
Status = _message("escapement.python.Status")
StatusDetail = _message("escapement.python.StatusDetail")
