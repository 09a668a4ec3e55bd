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
    "ZW1zEhQKBWVuZGVkGAIgASgIUgVlbmRlZCKCAQoKU3RyZWFtSXRlbRIQCgNydW4YASABKAxSA3J1bhIS"
    "CgRzdGVwGAIgASgJUgRzdGVwEhgKB2F0dGVtcHQYAyABKA1SB2F0dGVtcHQSFAoFdmFsdWUYBCABKAxS"
    "BXZhbHVlEh4KCmNoZWNrcG9pbnQYBSABKA1SCmNoZWNrcG9pbnQiuwUKC09wZW5SZXF1ZXN0EhIKBG5h"
    "bWUYASABKAlSBG5hbWUSFAoFdGFza3MYAiADKAlSBXRhc2tzEhQKBXNsb3RzGAMgASgNUgVzbG90cxIY"
    "Cgdwcm9jZXNzGAQgASgGUgdwcm9jZXNzEhIKBGxhc3QYBSABKARSBGxhc3QSGgoIcGF0aWVuY2UYBiAB"
    "KANSCHBhdGllbmNlEhAKA2FwcBgHIAEoCVIDYXBwEh4KCmdlbmVyYXRpb24YCCABKARSCmdlbmVyYXRp"
    "b24SFgoGcXVldWVzGAkgAygJUgZxdWV1ZXMSFAoFbGV2ZWwYCiABKA1SBWxldmVsEj4KBmxhYmVscxgL"
    "IAMoCzImLmVzY2FwZW1lbnQudjEuT3BlblJlcXVlc3QuTGFiZWxzRW50cnlSBmxhYmVscxJHCglyZXNv"
    "dXJjZXMYDCADKAsyKS5lc2NhcGVtZW50LnYxLk9wZW5SZXF1ZXN0LlJlc291cmNlc0VudHJ5UglyZXNv"
    "dXJjZXMSFAoFcGFja3MYDSABKAhSBXBhY2tzEkQKCGRlZmF1bHRzGB4gAygLMiguZXNjYXBlbWVudC52"
    "MS5PcGVuUmVxdWVzdC5EZWZhdWx0c0VudHJ5UghkZWZhdWx0cxInCg9kZWZhdWx0X3JlY29yZHMYHyAB"
    "KAxSDmRlZmF1bHRSZWNvcmRzGjkKC0xhYmVsc0VudHJ5EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZhbHVl"
    "GAIgASgJUgV2YWx1ZToCOAEaPAoOUmVzb3VyY2VzRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFs"
    "dWUYAiABKA1SBXZhbHVlOgI4ARo7Cg1EZWZhdWx0c0VudHJ5EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZh"
    "bHVlGAIgASgJUgV2YWx1ZToCOAEijAEKDE9wZW5SZXNwb25zZRIYCgdzZXNzaW9uGAEgASgEUgdzZXNz"
    "aW9uEh8KC21heF9wYXlsb2FkGAIgASgNUgptYXhQYXlsb2FkEhgKB2NsdXN0ZXIYAyABKAlSB2NsdXN0"
    "ZXISJwoPZGVmYXVsdHNfc3RvcmVkGB4gASgIUg5kZWZhdWx0c1N0b3JlZCLhAQoSU2V0RGVmYXVsdHNS"
    "ZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SSwoIZGVmYXVsdHMYAiADKAsyLy5lc2NhcGVt"
    "ZW50LnYxLlNldERlZmF1bHRzUmVxdWVzdC5EZWZhdWx0c0VudHJ5UghkZWZhdWx0cxInCg9kZWZhdWx0"
    "X3JlY29yZHMYAyABKAxSDmRlZmF1bHRSZWNvcmRzGjsKDURlZmF1bHRzRW50cnkSEAoDa2V5GAEgASgJ"
    "UgNrZXkSFAoFdmFsdWUYAiABKAlSBXZhbHVlOgI4ASIVChNTZXREZWZhdWx0c1Jlc3BvbnNlItwCCg5E"
    "ZWNsYXJlUmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEjEKBWZpbGVzGAIgAygLMhsuZXNj"
    "YXBlbWVudC52MS5TY2hlZHVsZUZpbGVSBWZpbGVzEjsKCXNjaGVkdWxlcxgDIAMoCzIdLmVzY2FwZW1l"
    "bnQudjEuU2NoZWR1bGVSZWNvcmRSCXNjaGVkdWxlcxJBCgZxdWV1ZXMYBCADKAsyKS5lc2NhcGVtZW50"
    "LnYxLkRlY2xhcmVSZXF1ZXN0LlF1ZXVlc0VudHJ5UgZxdWV1ZXMSFAoFcHJ1bmUYBSABKAhSBXBydW5l"
    "EhIKBHpvbmUYBiABKAlSBHpvbmUSGAoHY2x1c3RlchgHIAEoCVIHY2x1c3Rlcho5CgtRdWV1ZXNFbnRy"
    "eRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoCVIFdmFsdWU6AjgBIjYKDFNjaGVkdWxlRmls"
    "ZRISCgRuYW1lGAEgASgJUgRuYW1lEhIKBGRhdGEYAiABKAxSBGRhdGEiQwoOU2NoZWR1bGVSZWNvcmQS"
    "GAoHY29tbWFuZBgBIAEoDFIHY29tbWFuZBIXCgdieV9uYW1lGAIgASgNUgZieU5hbWUiRwoPRGVjbGFy"
    "ZVJlc3BvbnNlEhoKCHdhcm5pbmdzGAEgAygJUgh3YXJuaW5ncxIYCgdwZW5kaW5nGAIgASgJUgdwZW5k"
    "aW5nItMBCgpGcm9tV29ya2VyEi8KBmF0dGFjaBgBIAEoCzIVLmVzY2FwZW1lbnQudjEuQXR0YWNoSABS"
    "BmF0dGFjaBIvCgZjcmVkaXQYAiABKAsyFS5lc2NhcGVtZW50LnYxLkNyZWRpdEgAUgZjcmVkaXQSKQoE"
    "cGluZxgDIAEoCzITLmVzY2FwZW1lbnQudjEuUGluZ0gAUgRwaW5nEi8KBnJldGlyZRgEIAEoCzIVLmVz"
    "Y2FwZW1lbnQudjEuUmV0aXJlSABSBnJldGlyZUIHCgVmcmFtZSL4AgoKRnJvbUxlYWRlchI1CghhdHRh"
    "Y2hlZBgBIAEoCzIXLmVzY2FwZW1lbnQudjEuQXR0YWNoZWRIAFIIYXR0YWNoZWQSMgoHcmVmdXNlZBgC"
    "IAEoCzIWLmVzY2FwZW1lbnQudjEuUmVmdXNlZEgAUgdyZWZ1c2VkEi8KBmFzc2lnbhgDIAEoCzIVLmVz"
    "Y2FwZW1lbnQudjEuQXNzaWduSABSBmFzc2lnbhIvCgZjYW5jZWwYBCABKAsyFS5lc2NhcGVtZW50LnYx"
    "LkNhbmNlbEgAUgZjYW5jZWwSKQoEcG9uZxgFIAEoCzITLmVzY2FwZW1lbnQudjEuUG9uZ0gAUgRwb25n"
    "EjIKB3JldGlyZWQYBiABKAsyFi5lc2NhcGVtZW50LnYxLlJldGlyZWRIAFIHcmV0aXJlZBI1CghmcmFn"
    "bWVudBgUIAEoCzIXLmVzY2FwZW1lbnQudjEuRnJhZ21lbnRIAFIIZnJhZ21lbnRCBwoFZnJhbWUiMgoI"
    "RnJhZ21lbnQSEgoEZGF0YRgBIAEoDFIEZGF0YRISCgRsYXN0GAIgASgIUgRsYXN0ItACCgZBdHRhY2gS"
    "GAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhISCgR0ZXJtGAIgASgEUgR0ZXJtEi0KBmNyZWRpdBgDIAEo"
    "CzIVLmVzY2FwZW1lbnQudjEuQ3JlZGl0UgZjcmVkaXQSKAoEaGVsZBgEIAMoCzIULmVzY2FwZW1lbnQu"
    "djEuTGVhc2VSBGhlbGQSGAoHcmVjb3JkcxgFIAEoCFIHcmVjb3JkcxIYCgdjbHVzdGVyGAYgASgJUgdj"
    "bHVzdGVyEhwKCWZyYWdtZW50cxgUIAEoCFIJZnJhZ21lbnRzEi0KEmhlYXJ0YmVhdF90aW1lb3V0cxgo"
    "IAEoCFIRaGVhcnRiZWF0VGltZW91dHMSPgobYXNzaWduZWRfaGVhcnRiZWF0X3RpbWVvdXRzGCkgASgI"
    "Uhlhc3NpZ25lZEhlYXJ0YmVhdFRpbWVvdXRzIkwKBkNyZWRpdBIQCgNhbnkYASABKA1SA2FueRIaCghj"
    "cml0aWNhbBgCIAEoDVIIY3JpdGljYWwSFAoFc2xvdHMYAyABKA1SBXNsb3RzIoUBCgRQaW5nEhIKBHNl"
    "bnQYASABKANSBHNlbnQSEgoEd2FsbBgCIAEoA1IEd2FsbBInCgRzYWlkGAMgAygLMhMuZXNjYXBlbWVu"
    "dC52MS5TYWlkUgRzYWlkEhQKBXBhdXNlGAQgASgDUgVwYXVzZRIWCgZoZWFsdGgYBSABKA1SBmhlYWx0"
    "aCJMCgRTYWlkEhQKBWZlbmNlGAEgASgEUgVmZW5jZRIaCghwcm9ncmVzcxgCIAEoAVIIcHJvZ3Jlc3MS"
    "EgoEbm90ZRgDIAEoCVIEbm90ZSIICgZSZXRpcmUiSgoIQXR0YWNoZWQSEgoEdGVybRgBIAEoBFIEdGVy"
    "bRIqCgVlbmRlZBgCIAMoCzIULmVzY2FwZW1lbnQudjEuRW5kZWRSBWVuZGVkIncKB1JlZnVzZWQSLAoD"
    "d2h5GAEgASgOMhouZXNjYXBlbWVudC52MS5SZWZ1c2VkLldoeVIDd2h5Ij4KA1doeRILCgdVTktOT1dO"
    "EAASDwoLTk9UX0xFQURJTkcQARIOCgpOT19TRVNTSU9OEAISCQoFRU5ERUQQAyJhCgZBc3NpZ24SDgoC"
    "YXQYASABKANSAmF0Ei0KBHJ1bnMYAiADKAsyGS5lc2NhcGVtZW50LnYxLkFzc2lnbm1lbnRSBHJ1bnMS"
    "GAoHcmVjb3JkcxgDIAEoDFIHcmVjb3JkcyK+BQoKQXNzaWdubWVudBIQCgNydW4YASABKAxSA3J1bhIU"
    "CgVmZW5jZRgCIAEoBFIFZmVuY2USEAoDZHVlGAMgASgDUgNkdWUSEgoEdGFzaxgEIAEoCVIEdGFzaxIU"
    "CgVpbnB1dBgFIAEoDFIFaW5wdXQSGAoHYXR0ZW1wdBgGIAEoDVIHYXR0ZW1wdBIYCgd0aW1lb3V0GAcg"
    "ASgDUgd0aW1lb3V0EhoKCHNjaGVkdWxlGAggASgJUghzY2hlZHVsZRIhCgxzY2hlZHVsZWRfYXQYCSAB"
    "KANSC3NjaGVkdWxlZEF0EiAKC3RyYWNlcGFyZW50GAogASgJUgt0cmFjZXBhcmVudBIeCgpjaGVja3Bv"
    "aW50GAsgASgMUgpjaGVja3BvaW50EjcKBG1ldGEYDCADKAsyIy5lc2NhcGVtZW50LnYxLkFzc2lnbm1l"
    "bnQuTWV0YUVudHJ5UgRtZXRhEjcKBHVzZXMYDSADKAsyIy5lc2NhcGVtZW50LnYxLkFzc2lnbm1lbnQu"
    "VXNlc0VudHJ5UgR1c2VzEicKD2lkZW1wb3RlbmN5X2tleRgOIAEoDFIOaWRlbXBvdGVuY3lLZXkSHAoJ"
    "ZXhjbHVzaXZlGA8gASgIUglleGNsdXNpdmUSIAoMYXRfbW9zdF9vbmNlGBAgASgIUgphdE1vc3RPbmNl"
    "Eh0KCmlucHV0X2Zyb20YESABKAxSCWlucHV0RnJvbRIrChFoZWFydGJlYXRfdGltZW91dBgSIAEoA1IQ"
    "aGVhcnRiZWF0VGltZW91dBo3CglNZXRhRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiAB"
    "KAlSBXZhbHVlOgI4ARo3CglVc2VzRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKA1S"
    "BXZhbHVlOgI4ASI0CgZDYW5jZWwSKgoFZW5kZWQYASADKAsyFC5lc2NhcGVtZW50LnYxLkVuZGVkUgVl"
    "bmRlZCJ0CgRQb25nEhIKBHNlbnQYASABKANSBHNlbnQSGwoJc2VudF93YWxsGAIgASgDUghzZW50V2Fs"
    "bBIQCgNnb3QYAyABKANSA2dvdBIZCghnb3Rfd2FsbBgEIAEoA1IHZ290V2FsbBIOCgJhdBgFIAEoA1IC"
    "YXQiCQoHUmV0aXJlZCIvCgVMZWFzZRIQCgNydW4YASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVu"
    "Y2UipQEKBUVuZGVkEhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZRIqCgN3aHkY"
    "AyABKA4yGC5lc2NhcGVtZW50LnYxLkVuZGVkLldoeVIDd2h5IkgKA1doeRILCgdVTktOT1dOEAASCAoE"
    "TE9TVBABEgwKCENBTkNFTEVEEAISDQoJVElNRURfT1VUEAMSDQoJUFJFRU1QVEVEEAQi5AMKBlJlcG9y"
    "dBIQCgNydW4YASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2USNwoHb3V0Y29tZRgDIAEoDjId"
    "LmVzY2FwZW1lbnQudjEuUmVwb3J0Lk91dGNvbWVSB291dGNvbWUSGAoHc3RhcnRlZBgEIAEoA1IHc3Rh"
    "cnRlZBIaCghmaW5pc2hlZBgFIAEoA1IIZmluaXNoZWQSFgoGcmVzdWx0GAYgASgMUgZyZXN1bHQSFAoF"
    "ZXJyb3IYByABKAlSBWVycm9yEhoKCHBhbmlja2VkGAggASgIUghwYW5pY2tlZBIUCgVkZWxheRgJIAEo"
    "A1IFZGVsYXkSLgoTaGVhcnRiZWF0X3RpbWVkX291dBgKIAEoCFIRaGVhcnRiZWF0VGltZWRPdXQisgEK"
    "B091dGNvbWUSCwoHVU5LTk9XThAAEg0KCVNVQ0NFRURFRBABEgoKBkZBSUxFRBACEg0KCVBFUk1BTkVO"
    "VBADEg8KC1JFVFJZX0FGVEVSEAQSCwoHU05PT1pFRBAFEgwKCFJFTEVBU0VEEAYSDwoLSU5URVJSVVBU"
    "RUQQBxIMCghDQU5DRUxFRBAJEg4KClVOUkVBREFCTEUQChIJCgVXQUlUUxALEgoKBk1JU0ZJVBANInQK"
    "DVJlcG9ydFJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIvCgdyZXBvcnRzGAIgAygLMhUu"
    "ZXNjYXBlbWVudC52MS5SZXBvcnRSB3JlcG9ydHMSGAoHcmVjb3JkcxgDIAEoDFIHcmVjb3JkcyIkCg5S"
    "ZXBvcnRSZXNwb25zZRISCgRsYXRlGAEgAygNUgRsYXRlImkKEUNoZWNrcG9pbnRSZXF1ZXN0EhgKB3Nl"
    "c3Npb24YASABKARSB3Nlc3Npb24SEAoDcnVuGAIgASgMUgNydW4SFAoFZmVuY2UYAyABKARSBWZlbmNl"
    "EhIKBGRhdGEYBCABKAxSBGRhdGEiFAoSQ2hlY2twb2ludFJlc3BvbnNlIlkKClNheVJlcXVlc3QSGAoH"
    "c2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIxCghzcGVlY2hlcxgCIAMoCzIVLmVzY2FwZW1lbnQudjEuU3Bl"
    "ZWNoUghzcGVlY2hlcyKNAQoGU3BlZWNoEhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVm"
    "ZW5jZRIYCgdhdHRlbXB0GAMgASgNUgdhdHRlbXB0EhYKBm9mZnNldBgEIAEoA1IGb2Zmc2V0EikKBWxp"
    "bmVzGAUgAygLMhMuZXNjYXBlbWVudC52MS5MaW5lUgVsaW5lcyJ0CgRMaW5lEhYKBm51bWJlchgBIAEo"
    "A1IGbnVtYmVyEhIKBHRpbWUYAiABKANSBHRpbWUSFgoGc291cmNlGAMgASgJUgZzb3VyY2USFAoFbGV2"
    "ZWwYBCABKBFSBWxldmVsEhIKBHRleHQYBSABKAlSBHRleHQiDQoLU2F5UmVzcG9uc2UieQoLV2FpdFJl"
    "cXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIQCgNydW4YAiABKAxSA3J1bhIUCgVmZW5jZRgD"
    "IAEoBFIFZmVuY2USFAoFcXVldWUYBCABKAlSBXF1ZXVlEhIKBGJhY2sYBSABKAhSBGJhY2siJAoMV2Fp"
    "dFJlc3BvbnNlEhQKBWFnYWluGAEgASgIUgVhZ2FpbiLEAgoMU3RlcHNSZXF1ZXN0EhgKB3Nlc3Npb24Y"
    "ASABKARSB3Nlc3Npb24SEAoDcnVuGAIgASgMUgNydW4SFAoFZmVuY2UYAyABKARSBWZlbmNlEhIKA2Fk"
    "ZBgEIAEoDEgAUgNhZGQSEgoDZ2V0GAUgASgMSABSA2dldBIWCgVhd2FpdBgGIAEoDEgAUgVhd2FpdBIY"
    "CgZjYW5jZWwYByABKAxIAFIGY2FuY2VsEhQKBGxpdmUYCCABKA1IAFIEbGl2ZRIWCgVsZXZlbBgUIAEo"
    "CEgAUgVsZXZlbBItChFicm9hZGNhc3RfdGFyZ2V0cxgVIAEoCEgAUhBicm9hZGNhc3RUYXJnZXRzEh4K"
    "CWluaGVyaXRlZBgWIAEoCUgAUglpbmhlcml0ZWQSFAoEcGFnZRgXIAEoDEgAUgRwYWdlQgUKA2FzayL2"
    "AQoNU3RlcHNSZXNwb25zZRIWCgZyZWNvcmQYASABKAxSBnJlY29yZBIWCgZtaXNzZWQYAiABKAhSBm1p"
    "c3NlZBISCgRsaXZlGAMgAygMUgRsaXZlEhIKBGxhc3QYBCABKA1SBGxhc3QSFAoFbGV2ZWwYFCABKA1S"
    "BWxldmVsEisKEWJyb2FkY2FzdF90YXJnZXRzGBUgASgMUhBicm9hZGNhc3RUYXJnZXRzEhgKB3NldHRs"
    "ZWQYFiADKAxSB3NldHRsZWQSHAoJdW5zZXR0bGVkGBcgAygMUgl1bnNldHRsZWQSEgoEbmV4dBgYIAEo"
    "DFIEbmV4dCIoCgxDbG9zZVJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbiIPCg1DbG9zZVJl"
    "c3BvbnNlIpoBCg5FbnF1ZXVlUmVxdWVzdBIUCgVjYWxscxgBIAEoDFIFY2FsbHMSIAoLdHJhY2VwYXJl"
    "bnQYAiABKAlSC3RyYWNlcGFyZW50EisKBHJ1bnMYAyADKAsyFy5lc2NhcGVtZW50LnYxLk5hbWVkUnVu"
    "UgRydW5zEiMKDXRyYWNlX2NvbnRleHQYHiABKAlSDHRyYWNlQ29udGV4dCKcAQoITmFtZWRSdW4SDgoC"
    "aWQYASABKAxSAmlkEhIKBHRhc2sYAiABKAlSBHRhc2sSFAoFaW5wdXQYAyABKAxSBWlucHV0EhgKB29w"
    "dGlvbnMYBCABKAlSB29wdGlvbnMSFAoFZGVsYXkYBSABKANSBWRlbGF5Eg4KAmF0GAYgASgDUgJhdBIW"
    "CgZ1bmlxdWUYByABKAlSBnVuaXF1ZSJdCg9FbnF1ZXVlUmVzcG9uc2USNgoIZXhpc3RpbmcYASADKAsy"
    "Gi5lc2NhcGVtZW50LnYxLkV4aXN0aW5nUnVuUghleGlzdGluZxISCgRydW5zGAIgAygMUgRydW5zIlkK"
    "ClJ1blJlcXVlc3QSEAoDcnVuGAEgASgMUgNydW4SFgoGd2FpdGVyGAIgASgMUgZ3YWl0ZXISIQoMd2Fp"
    "dGVyX2ZlbmNlGAMgASgEUgt3YWl0ZXJGZW5jZSIfCgtSdW5SZXNwb25zZRIQCgNydW4YASABKAxSA3J1"
    "biJLCgtGaW5kUmVxdWVzdBISCgR0YXNrGAEgASgJUgR0YXNrEhAKA2tleRgCIAEoCVIDa2V5EhYKBnRl"
    "bmFudBgDIAEoCVIGdGVuYW50IiAKDEZpbmRSZXNwb25zZRIQCgNydW4YASABKAxSA3J1biJICgxXYXRj"
    "aFJlcXVlc3QSEAoDcnVuGAEgASgMUgNydW4SFAoFZmVuY2UYAiABKARSBWZlbmNlEhAKA3NlcRgDIAEo"
    "BFIDc2VxInoKDVdhdGNoUmVzcG9uc2USLwoEbmV4dBgBIAEoCzIbLmVzY2FwZW1lbnQudjEuV2F0Y2hS"
    "ZXF1ZXN0UgRuZXh0EhwKCXB1Ymxpc2hlchgCIAEoDFIJcHVibGlzaGVyEhoKCGZpbmlzaGVkGAMgASgI"
    "UghmaW5pc2hlZCIlCgtMaXN0UmVxdWVzdBIWCgZmaWx0ZXIYASABKAxSBmZpbHRlciI2CgxMaXN0UmVz"
    "cG9uc2USEgoEcnVucxgBIAMoDFIEcnVucxISCgRtb3JlGAIgASgIUgRtb3JlIhAKDkNhbmNlbFJlc3Bv"
    "bnNlIoYBCg1TaWduYWxSZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhIKBG5hbWUYAiABKAlSBG5hbWUS"
    "FAoFdmFsdWUYAyABKAxSBXZhbHVlEjkKCGV4dGVuZGVkGBQgASgLMh0uZXNjYXBlbWVudC52MS5FeHRl"
    "bmRlZFNpZ25hbFIIZXh0ZW5kZWQiZAoORXh0ZW5kZWRTaWduYWwSEgoEbmFtZRgBIAEoCVIEbmFtZRIQ"
    "CgNrZXkYAiABKAlSA2tleRIUCgVzdGFydBgDIAEoDFIFc3RhcnQSFgoGc2VuZGVyGAQgASgMUgZzZW5k"
    "ZXIiOAoOU2lnbmFsUmVzcG9uc2USEAoDcnVuGBQgASgMUgNydW4SFAoFYWdhaW4YFSABKAhSBWFnYWlu"
    "IiIKDlVwZGF0ZVJlc3BvbnNlEhAKA3J1bhgBIAEoDFIDcnVuIksKEUF3YWl0UmVwbHlSZXF1ZXN0EhAK"
    "A3J1bhgBIAEoDFIDcnVuEhIKBG5hbWUYAiABKAlSBG5hbWUSEAoDa2V5GAMgASgJUgNrZXkiKgoSQXdh"
    "aXRSZXBseVJlc3BvbnNlEhQKBXJlcGx5GAEgASgMUgVyZXBseSJlCgtMb2dzUmVxdWVzdBIQCgNydW4Y"
    "ASABKAxSA3J1bhIYCgdhdHRlbXB0GAIgASgNUgdhdHRlbXB0EhIKBGxhc3QYAyABKA1SBGxhc3QSFgoG"
    "Zm9sbG93GAQgASgIUgZmb2xsb3ciQQoMTG9nc1Jlc3BvbnNlEjEKCHNwZWVjaGVzGAEgAygLMhUuZXNj"
    "YXBlbWVudC52MS5TcGVlY2hSCHNwZWVjaGVzInQKBUZhdWx0EhIKBG5hbWUYASABKAlSBG5hbWUSEAoD"
    "a2V5GAIgASgJUgNrZXkSEAoDcnVuGAMgASgMUgNydW4SEgoEd2hhdBgEIAEoCVIEd2hhdBIfCgtyZXRy"
    "eV9hZnRlchgFIAEoA1IKcmV0cnlBZnRlciJLCgtFeGlzdGluZ1J1bhISCgRjYWxsGAEgASgNUgRjYWxs"
    "EhAKA3J1bhgCIAEoDFIDcnVuEhYKBm1lcmdlZBgDIAEoCFIGbWVyZ2VkIi0KEVJlc2NoZWR1bGVSZXF1"
    "ZXN0EhgKB2NvbW1hbmQYASABKAxSB2NvbW1hbmQiFAoSUmVzY2hlZHVsZVJlc3BvbnNlMq0ECgdXb3Jr"
    "ZXJzEj8KBE9wZW4SGi5lc2NhcGVtZW50LnYxLk9wZW5SZXF1ZXN0GhsuZXNjYXBlbWVudC52MS5PcGVu"
    "UmVzcG9uc2USQAoEV29yaxIZLmVzY2FwZW1lbnQudjEuRnJvbVdvcmtlchoZLmVzY2FwZW1lbnQudjEu"
    "RnJvbUxlYWRlcigBMAESRQoGUmVwb3J0EhwuZXNjYXBlbWVudC52MS5SZXBvcnRSZXF1ZXN0Gh0uZXNj"
    "YXBlbWVudC52MS5SZXBvcnRSZXNwb25zZRJRCgpDaGVja3BvaW50EiAuZXNjYXBlbWVudC52MS5DaGVj"
    "a3BvaW50UmVxdWVzdBohLmVzY2FwZW1lbnQudjEuQ2hlY2twb2ludFJlc3BvbnNlEjwKA1NheRIZLmVz"
    "Y2FwZW1lbnQudjEuU2F5UmVxdWVzdBoaLmVzY2FwZW1lbnQudjEuU2F5UmVzcG9uc2USPwoEV2FpdBIa"
    "LmVzY2FwZW1lbnQudjEuV2FpdFJlcXVlc3QaGy5lc2NhcGVtZW50LnYxLldhaXRSZXNwb25zZRJCCgVT"
    "dGVwcxIbLmVzY2FwZW1lbnQudjEuU3RlcHNSZXF1ZXN0GhwuZXNjYXBlbWVudC52MS5TdGVwc1Jlc3Bv"
    "bnNlEkIKBUNsb3NlEhsuZXNjYXBlbWVudC52MS5DbG9zZVJlcXVlc3QaHC5lc2NhcGVtZW50LnYxLkNs"
    "b3NlUmVzcG9uc2UyrgEKDERlY2xhcmF0aW9ucxJUCgtTZXREZWZhdWx0cxIhLmVzY2FwZW1lbnQudjEu"
    "U2V0RGVmYXVsdHNSZXF1ZXN0GiIuZXNjYXBlbWVudC52MS5TZXREZWZhdWx0c1Jlc3BvbnNlEkgKB0Rl"
    "Y2xhcmUSHS5lc2NhcGVtZW50LnYxLkRlY2xhcmVSZXF1ZXN0Gh4uZXNjYXBlbWVudC52MS5EZWNsYXJl"
    "UmVzcG9uc2Uy3QMKBFJ1bnMSSAoHRW5xdWV1ZRIdLmVzY2FwZW1lbnQudjEuRW5xdWV1ZVJlcXVlc3Qa"
    "Hi5lc2NhcGVtZW50LnYxLkVucXVldWVSZXNwb25zZRI8CgNHZXQSGS5lc2NhcGVtZW50LnYxLlJ1blJl"
    "cXVlc3QaGi5lc2NhcGVtZW50LnYxLlJ1blJlc3BvbnNlEj4KBUF3YWl0EhkuZXNjYXBlbWVudC52MS5S"
    "dW5SZXF1ZXN0GhouZXNjYXBlbWVudC52MS5SdW5SZXNwb25zZRI/CgRMaXN0EhouZXNjYXBlbWVudC52"
    "MS5MaXN0UmVxdWVzdBobLmVzY2FwZW1lbnQudjEuTGlzdFJlc3BvbnNlEkIKBkNhbmNlbBIZLmVzY2Fw"
    "ZW1lbnQudjEuUnVuUmVxdWVzdBodLmVzY2FwZW1lbnQudjEuQ2FuY2VsUmVzcG9uc2USRQoGU2lnbmFs"
    "EhwuZXNjYXBlbWVudC52MS5TaWduYWxSZXF1ZXN0Gh0uZXNjYXBlbWVudC52MS5TaWduYWxSZXNwb25z"
    "ZRJBCgRMb2dzEhouZXNjYXBlbWVudC52MS5Mb2dzUmVxdWVzdBobLmVzY2FwZW1lbnQudjEuTG9nc1Jl"
    "c3BvbnNlMAEyXwoKUnVuVXBkYXRlcxJRCgpSZXNjaGVkdWxlEiAuZXNjYXBlbWVudC52MS5SZXNjaGVk"
    "dWxlUmVxdWVzdBohLmVzY2FwZW1lbnQudjEuUmVzY2hlZHVsZVJlc3BvbnNlMrIBCgdTdHJlYW1zElQK"
    "C0FwcGVuZEl0ZW1zEiEuZXNjYXBlbWVudC52MS5BcHBlbmRJdGVtc1JlcXVlc3QaIi5lc2NhcGVtZW50"
    "LnYxLkFwcGVuZEl0ZW1zUmVzcG9uc2USUQoKUmVhZFN0cmVhbRIgLmVzY2FwZW1lbnQudjEuUmVhZFN0"
    "cmVhbVJlcXVlc3QaIS5lc2NhcGVtZW50LnYxLlJlYWRTdHJlYW1SZXNwb25zZTKQAQoJUnVuTG9va3Vw"
    "Ej8KBEZpbmQSGi5lc2NhcGVtZW50LnYxLkZpbmRSZXF1ZXN0GhsuZXNjYXBlbWVudC52MS5GaW5kUmVz"
    "cG9uc2USQgoFV2F0Y2gSGy5lc2NhcGVtZW50LnYxLldhdGNoUmVxdWVzdBocLmVzY2FwZW1lbnQudjEu"
    "V2F0Y2hSZXNwb25zZTKrAQoPV29ya2Zsb3dVcGRhdGVzEkUKBlVwZGF0ZRIcLmVzY2FwZW1lbnQudjEu"
    "U2lnbmFsUmVxdWVzdBodLmVzY2FwZW1lbnQudjEuVXBkYXRlUmVzcG9uc2USUQoKQXdhaXRSZXBseRIg"
    "LmVzY2FwZW1lbnQudjEuQXdhaXRSZXBseVJlcXVlc3QaIS5lc2NhcGVtZW50LnYxLkF3YWl0UmVwbHlS"
    "ZXNwb25zZUI7WjlnaXRodWIuY29tL2VzY2FwZW1lbnQtZ28vc2NoZWR1bGVyL3dvcmtlci9yZW1vdGUv"
    "cmVtb3RlcGJiBnByb3RvMw=="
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
