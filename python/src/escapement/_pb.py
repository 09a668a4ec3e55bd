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
    "YXN0GAIgASgIUgRsYXN0IuEBCgZBdHRhY2gSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhISCgR0ZXJt"
    "GAIgASgEUgR0ZXJtEi0KBmNyZWRpdBgDIAEoCzIVLmVzY2FwZW1lbnQudjEuQ3JlZGl0UgZjcmVkaXQS"
    "KAoEaGVsZBgEIAMoCzIULmVzY2FwZW1lbnQudjEuTGVhc2VSBGhlbGQSGAoHcmVjb3JkcxgFIAEoCFIH"
    "cmVjb3JkcxIYCgdjbHVzdGVyGAYgASgJUgdjbHVzdGVyEhwKCWZyYWdtZW50cxgUIAEoCFIJZnJhZ21l"
    "bnRzIkwKBkNyZWRpdBIQCgNhbnkYASABKA1SA2FueRIaCghjcml0aWNhbBgCIAEoDVIIY3JpdGljYWwS"
    "FAoFc2xvdHMYAyABKA1SBXNsb3RzIoUBCgRQaW5nEhIKBHNlbnQYASABKANSBHNlbnQSEgoEd2FsbBgC"
    "IAEoA1IEd2FsbBInCgRzYWlkGAMgAygLMhMuZXNjYXBlbWVudC52MS5TYWlkUgRzYWlkEhQKBXBhdXNl"
    "GAQgASgDUgVwYXVzZRIWCgZoZWFsdGgYBSABKA1SBmhlYWx0aCJMCgRTYWlkEhQKBWZlbmNlGAEgASgE"
    "UgVmZW5jZRIaCghwcm9ncmVzcxgCIAEoAVIIcHJvZ3Jlc3MSEgoEbm90ZRgDIAEoCVIEbm90ZSIICgZS"
    "ZXRpcmUiSgoIQXR0YWNoZWQSEgoEdGVybRgBIAEoBFIEdGVybRIqCgVlbmRlZBgCIAMoCzIULmVzY2Fw"
    "ZW1lbnQudjEuRW5kZWRSBWVuZGVkIncKB1JlZnVzZWQSLAoDd2h5GAEgASgOMhouZXNjYXBlbWVudC52"
    "MS5SZWZ1c2VkLldoeVIDd2h5Ij4KA1doeRILCgdVTktOT1dOEAASDwoLTk9UX0xFQURJTkcQARIOCgpO"
    "T19TRVNTSU9OEAISCQoFRU5ERUQQAyJhCgZBc3NpZ24SDgoCYXQYASABKANSAmF0Ei0KBHJ1bnMYAiAD"
    "KAsyGS5lc2NhcGVtZW50LnYxLkFzc2lnbm1lbnRSBHJ1bnMSGAoHcmVjb3JkcxgDIAEoDFIHcmVjb3Jk"
    "cyKRBQoKQXNzaWdubWVudBIQCgNydW4YASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2USEAoD"
    "ZHVlGAMgASgDUgNkdWUSEgoEdGFzaxgEIAEoCVIEdGFzaxIUCgVpbnB1dBgFIAEoDFIFaW5wdXQSGAoH"
    "YXR0ZW1wdBgGIAEoDVIHYXR0ZW1wdBIYCgd0aW1lb3V0GAcgASgDUgd0aW1lb3V0EhoKCHNjaGVkdWxl"
    "GAggASgJUghzY2hlZHVsZRIhCgxzY2hlZHVsZWRfYXQYCSABKANSC3NjaGVkdWxlZEF0EiAKC3RyYWNl"
    "cGFyZW50GAogASgJUgt0cmFjZXBhcmVudBIeCgpjaGVja3BvaW50GAsgASgMUgpjaGVja3BvaW50EjcK"
    "BG1ldGEYDCADKAsyIy5lc2NhcGVtZW50LnYxLkFzc2lnbm1lbnQuTWV0YUVudHJ5UgRtZXRhEjcKBHVz"
    "ZXMYDSADKAsyIy5lc2NhcGVtZW50LnYxLkFzc2lnbm1lbnQuVXNlc0VudHJ5UgR1c2VzEicKD2lkZW1w"
    "b3RlbmN5X2tleRgOIAEoDFIOaWRlbXBvdGVuY3lLZXkSHAoJZXhjbHVzaXZlGA8gASgIUglleGNsdXNp"
    "dmUSIAoMYXRfbW9zdF9vbmNlGBAgASgIUgphdE1vc3RPbmNlEh0KCmlucHV0X2Zyb20YESABKAxSCWlu"
    "cHV0RnJvbRo3CglNZXRhRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKAlSBXZhbHVl"
    "OgI4ARo3CglVc2VzRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKA1SBXZhbHVlOgI4"
    "ASI0CgZDYW5jZWwSKgoFZW5kZWQYASADKAsyFC5lc2NhcGVtZW50LnYxLkVuZGVkUgVlbmRlZCJ0CgRQ"
    "b25nEhIKBHNlbnQYASABKANSBHNlbnQSGwoJc2VudF93YWxsGAIgASgDUghzZW50V2FsbBIQCgNnb3QY"
    "AyABKANSA2dvdBIZCghnb3Rfd2FsbBgEIAEoA1IHZ290V2FsbBIOCgJhdBgFIAEoA1ICYXQiCQoHUmV0"
    "aXJlZCIvCgVMZWFzZRIQCgNydW4YASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2UipQEKBUVu"
    "ZGVkEhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZRIqCgN3aHkYAyABKA4yGC5l"
    "c2NhcGVtZW50LnYxLkVuZGVkLldoeVIDd2h5IkgKA1doeRILCgdVTktOT1dOEAASCAoETE9TVBABEgwK"
    "CENBTkNFTEVEEAISDQoJVElNRURfT1VUEAMSDQoJUFJFRU1QVEVEEAQitAMKBlJlcG9ydBIQCgNydW4Y"
    "ASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2USNwoHb3V0Y29tZRgDIAEoDjIdLmVzY2FwZW1l"
    "bnQudjEuUmVwb3J0Lk91dGNvbWVSB291dGNvbWUSGAoHc3RhcnRlZBgEIAEoA1IHc3RhcnRlZBIaCghm"
    "aW5pc2hlZBgFIAEoA1IIZmluaXNoZWQSFgoGcmVzdWx0GAYgASgMUgZyZXN1bHQSFAoFZXJyb3IYByAB"
    "KAlSBWVycm9yEhoKCHBhbmlja2VkGAggASgIUghwYW5pY2tlZBIUCgVkZWxheRgJIAEoA1IFZGVsYXki"
    "sgEKB091dGNvbWUSCwoHVU5LTk9XThAAEg0KCVNVQ0NFRURFRBABEgoKBkZBSUxFRBACEg0KCVBFUk1B"
    "TkVOVBADEg8KC1JFVFJZX0FGVEVSEAQSCwoHU05PT1pFRBAFEgwKCFJFTEVBU0VEEAYSDwoLSU5URVJS"
    "VVBURUQQBxIMCghDQU5DRUxFRBAJEg4KClVOUkVBREFCTEUQChIJCgVXQUlUUxALEgoKBk1JU0ZJVBAN"
    "InQKDVJlcG9ydFJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIvCgdyZXBvcnRzGAIgAygL"
    "MhUuZXNjYXBlbWVudC52MS5SZXBvcnRSB3JlcG9ydHMSGAoHcmVjb3JkcxgDIAEoDFIHcmVjb3JkcyIk"
    "Cg5SZXBvcnRSZXNwb25zZRISCgRsYXRlGAEgAygNUgRsYXRlImkKEUNoZWNrcG9pbnRSZXF1ZXN0EhgK"
    "B3Nlc3Npb24YASABKARSB3Nlc3Npb24SEAoDcnVuGAIgASgMUgNydW4SFAoFZmVuY2UYAyABKARSBWZl"
    "bmNlEhIKBGRhdGEYBCABKAxSBGRhdGEiFAoSQ2hlY2twb2ludFJlc3BvbnNlIlkKClNheVJlcXVlc3QS"
    "GAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIxCghzcGVlY2hlcxgCIAMoCzIVLmVzY2FwZW1lbnQudjEu"
    "U3BlZWNoUghzcGVlY2hlcyKNAQoGU3BlZWNoEhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgE"
    "UgVmZW5jZRIYCgdhdHRlbXB0GAMgASgNUgdhdHRlbXB0EhYKBm9mZnNldBgEIAEoA1IGb2Zmc2V0EikK"
    "BWxpbmVzGAUgAygLMhMuZXNjYXBlbWVudC52MS5MaW5lUgVsaW5lcyJ0CgRMaW5lEhYKBm51bWJlchgB"
    "IAEoA1IGbnVtYmVyEhIKBHRpbWUYAiABKANSBHRpbWUSFgoGc291cmNlGAMgASgJUgZzb3VyY2USFAoF"
    "bGV2ZWwYBCABKBFSBWxldmVsEhIKBHRleHQYBSABKAlSBHRleHQiDQoLU2F5UmVzcG9uc2UieQoLV2Fp"
    "dFJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIQCgNydW4YAiABKAxSA3J1bhIUCgVmZW5j"
    "ZRgDIAEoBFIFZmVuY2USFAoFcXVldWUYBCABKAlSBXF1ZXVlEhIKBGJhY2sYBSABKAhSBGJhY2siJAoM"
    "V2FpdFJlc3BvbnNlEhQKBWFnYWluGAEgASgIUgVhZ2FpbiKuAgoMU3RlcHNSZXF1ZXN0EhgKB3Nlc3Np"
    "b24YASABKARSB3Nlc3Npb24SEAoDcnVuGAIgASgMUgNydW4SFAoFZmVuY2UYAyABKARSBWZlbmNlEhIK"
    "A2FkZBgEIAEoDEgAUgNhZGQSEgoDZ2V0GAUgASgMSABSA2dldBIWCgVhd2FpdBgGIAEoDEgAUgVhd2Fp"
    "dBIYCgZjYW5jZWwYByABKAxIAFIGY2FuY2VsEhQKBGxpdmUYCCABKA1IAFIEbGl2ZRIWCgVsZXZlbBgU"
    "IAEoCEgAUgVsZXZlbBItChFicm9hZGNhc3RfdGFyZ2V0cxgVIAEoCEgAUhBicm9hZGNhc3RUYXJnZXRz"
    "Eh4KCWluaGVyaXRlZBgWIAEoCUgAUglpbmhlcml0ZWRCBQoDYXNrIqoBCg1TdGVwc1Jlc3BvbnNlEhYK"
    "BnJlY29yZBgBIAEoDFIGcmVjb3JkEhYKBm1pc3NlZBgCIAEoCFIGbWlzc2VkEhIKBGxpdmUYAyADKAxS"
    "BGxpdmUSEgoEbGFzdBgEIAEoDVIEbGFzdBIUCgVsZXZlbBgUIAEoDVIFbGV2ZWwSKwoRYnJvYWRjYXN0"
    "X3RhcmdldHMYFSABKAxSEGJyb2FkY2FzdFRhcmdldHMiKAoMQ2xvc2VSZXF1ZXN0EhgKB3Nlc3Npb24Y"
    "ASABKARSB3Nlc3Npb24iDwoNQ2xvc2VSZXNwb25zZSKaAQoORW5xdWV1ZVJlcXVlc3QSFAoFY2FsbHMY"
    "ASABKAxSBWNhbGxzEiAKC3RyYWNlcGFyZW50GAIgASgJUgt0cmFjZXBhcmVudBIrCgRydW5zGAMgAygL"
    "MhcuZXNjYXBlbWVudC52MS5OYW1lZFJ1blIEcnVucxIjCg10cmFjZV9jb250ZXh0GB4gASgJUgx0cmFj"
    "ZUNvbnRleHQinAEKCE5hbWVkUnVuEg4KAmlkGAEgASgMUgJpZBISCgR0YXNrGAIgASgJUgR0YXNrEhQK"
    "BWlucHV0GAMgASgMUgVpbnB1dBIYCgdvcHRpb25zGAQgASgJUgdvcHRpb25zEhQKBWRlbGF5GAUgASgD"
    "UgVkZWxheRIOCgJhdBgGIAEoA1ICYXQSFgoGdW5pcXVlGAcgASgJUgZ1bmlxdWUiXQoPRW5xdWV1ZVJl"
    "c3BvbnNlEjYKCGV4aXN0aW5nGAEgAygLMhouZXNjYXBlbWVudC52MS5FeGlzdGluZ1J1blIIZXhpc3Rp"
    "bmcSEgoEcnVucxgCIAMoDFIEcnVucyJZCgpSdW5SZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhYKBndh"
    "aXRlchgCIAEoDFIGd2FpdGVyEiEKDHdhaXRlcl9mZW5jZRgDIAEoBFILd2FpdGVyRmVuY2UiHwoLUnVu"
    "UmVzcG9uc2USEAoDcnVuGAEgASgMUgNydW4iSwoLRmluZFJlcXVlc3QSEgoEdGFzaxgBIAEoCVIEdGFz"
    "axIQCgNrZXkYAiABKAlSA2tleRIWCgZ0ZW5hbnQYAyABKAlSBnRlbmFudCIgCgxGaW5kUmVzcG9uc2US"
    "EAoDcnVuGAEgASgMUgNydW4iSAoMV2F0Y2hSZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNl"
    "GAIgASgEUgVmZW5jZRIQCgNzZXEYAyABKARSA3NlcSJ6Cg1XYXRjaFJlc3BvbnNlEi8KBG5leHQYASAB"
    "KAsyGy5lc2NhcGVtZW50LnYxLldhdGNoUmVxdWVzdFIEbmV4dBIcCglwdWJsaXNoZXIYAiABKAxSCXB1"
    "Ymxpc2hlchIaCghmaW5pc2hlZBgDIAEoCFIIZmluaXNoZWQiJQoLTGlzdFJlcXVlc3QSFgoGZmlsdGVy"
    "GAEgASgMUgZmaWx0ZXIiNgoMTGlzdFJlc3BvbnNlEhIKBHJ1bnMYASADKAxSBHJ1bnMSEgoEbW9yZRgC"
    "IAEoCFIEbW9yZSIQCg5DYW5jZWxSZXNwb25zZSKGAQoNU2lnbmFsUmVxdWVzdBIQCgNydW4YASABKAxS"
    "A3J1bhISCgRuYW1lGAIgASgJUgRuYW1lEhQKBXZhbHVlGAMgASgMUgV2YWx1ZRI5CghleHRlbmRlZBgU"
    "IAEoCzIdLmVzY2FwZW1lbnQudjEuRXh0ZW5kZWRTaWduYWxSCGV4dGVuZGVkIkwKDkV4dGVuZGVkU2ln"
    "bmFsEhIKBG5hbWUYASABKAlSBG5hbWUSEAoDa2V5GAIgASgJUgNrZXkSFAoFc3RhcnQYAyABKAxSBXN0"
    "YXJ0IjgKDlNpZ25hbFJlc3BvbnNlEhAKA3J1bhgUIAEoDFIDcnVuEhQKBWFnYWluGBUgASgIUgVhZ2Fp"
    "biIiCg5VcGRhdGVSZXNwb25zZRIQCgNydW4YASABKAxSA3J1biJLChFBd2FpdFJlcGx5UmVxdWVzdBIQ"
    "CgNydW4YASABKAxSA3J1bhISCgRuYW1lGAIgASgJUgRuYW1lEhAKA2tleRgDIAEoCVIDa2V5IioKEkF3"
    "YWl0UmVwbHlSZXNwb25zZRIUCgVyZXBseRgBIAEoDFIFcmVwbHkiZQoLTG9nc1JlcXVlc3QSEAoDcnVu"
    "GAEgASgMUgNydW4SGAoHYXR0ZW1wdBgCIAEoDVIHYXR0ZW1wdBISCgRsYXN0GAMgASgNUgRsYXN0EhYK"
    "BmZvbGxvdxgEIAEoCFIGZm9sbG93IkEKDExvZ3NSZXNwb25zZRIxCghzcGVlY2hlcxgBIAMoCzIVLmVz"
    "Y2FwZW1lbnQudjEuU3BlZWNoUghzcGVlY2hlcyJ0CgVGYXVsdBISCgRuYW1lGAEgASgJUgRuYW1lEhAK"
    "A2tleRgCIAEoCVIDa2V5EhAKA3J1bhgDIAEoDFIDcnVuEhIKBHdoYXQYBCABKAlSBHdoYXQSHwoLcmV0"
    "cnlfYWZ0ZXIYBSABKANSCnJldHJ5QWZ0ZXIiSwoLRXhpc3RpbmdSdW4SEgoEY2FsbBgBIAEoDVIEY2Fs"
    "bBIQCgNydW4YAiABKAxSA3J1bhIWCgZtZXJnZWQYAyABKAhSBm1lcmdlZCItChFSZXNjaGVkdWxlUmVx"
    "dWVzdBIYCgdjb21tYW5kGAEgASgMUgdjb21tYW5kIhQKElJlc2NoZWR1bGVSZXNwb25zZTKtBAoHV29y"
    "a2VycxI/CgRPcGVuEhouZXNjYXBlbWVudC52MS5PcGVuUmVxdWVzdBobLmVzY2FwZW1lbnQudjEuT3Bl"
    "blJlc3BvbnNlEkAKBFdvcmsSGS5lc2NhcGVtZW50LnYxLkZyb21Xb3JrZXIaGS5lc2NhcGVtZW50LnYx"
    "LkZyb21MZWFkZXIoATABEkUKBlJlcG9ydBIcLmVzY2FwZW1lbnQudjEuUmVwb3J0UmVxdWVzdBodLmVz"
    "Y2FwZW1lbnQudjEuUmVwb3J0UmVzcG9uc2USUQoKQ2hlY2twb2ludBIgLmVzY2FwZW1lbnQudjEuQ2hl"
    "Y2twb2ludFJlcXVlc3QaIS5lc2NhcGVtZW50LnYxLkNoZWNrcG9pbnRSZXNwb25zZRI8CgNTYXkSGS5l"
    "c2NhcGVtZW50LnYxLlNheVJlcXVlc3QaGi5lc2NhcGVtZW50LnYxLlNheVJlc3BvbnNlEj8KBFdhaXQS"
    "Gi5lc2NhcGVtZW50LnYxLldhaXRSZXF1ZXN0GhsuZXNjYXBlbWVudC52MS5XYWl0UmVzcG9uc2USQgoF"
    "U3RlcHMSGy5lc2NhcGVtZW50LnYxLlN0ZXBzUmVxdWVzdBocLmVzY2FwZW1lbnQudjEuU3RlcHNSZXNw"
    "b25zZRJCCgVDbG9zZRIbLmVzY2FwZW1lbnQudjEuQ2xvc2VSZXF1ZXN0GhwuZXNjYXBlbWVudC52MS5D"
    "bG9zZVJlc3BvbnNlMq4BCgxEZWNsYXJhdGlvbnMSVAoLU2V0RGVmYXVsdHMSIS5lc2NhcGVtZW50LnYx"
    "LlNldERlZmF1bHRzUmVxdWVzdBoiLmVzY2FwZW1lbnQudjEuU2V0RGVmYXVsdHNSZXNwb25zZRJICgdE"
    "ZWNsYXJlEh0uZXNjYXBlbWVudC52MS5EZWNsYXJlUmVxdWVzdBoeLmVzY2FwZW1lbnQudjEuRGVjbGFy"
    "ZVJlc3BvbnNlMt0DCgRSdW5zEkgKB0VucXVldWUSHS5lc2NhcGVtZW50LnYxLkVucXVldWVSZXF1ZXN0"
    "Gh4uZXNjYXBlbWVudC52MS5FbnF1ZXVlUmVzcG9uc2USPAoDR2V0EhkuZXNjYXBlbWVudC52MS5SdW5S"
    "ZXF1ZXN0GhouZXNjYXBlbWVudC52MS5SdW5SZXNwb25zZRI+CgVBd2FpdBIZLmVzY2FwZW1lbnQudjEu"
    "UnVuUmVxdWVzdBoaLmVzY2FwZW1lbnQudjEuUnVuUmVzcG9uc2USPwoETGlzdBIaLmVzY2FwZW1lbnQu"
    "djEuTGlzdFJlcXVlc3QaGy5lc2NhcGVtZW50LnYxLkxpc3RSZXNwb25zZRJCCgZDYW5jZWwSGS5lc2Nh"
    "cGVtZW50LnYxLlJ1blJlcXVlc3QaHS5lc2NhcGVtZW50LnYxLkNhbmNlbFJlc3BvbnNlEkUKBlNpZ25h"
    "bBIcLmVzY2FwZW1lbnQudjEuU2lnbmFsUmVxdWVzdBodLmVzY2FwZW1lbnQudjEuU2lnbmFsUmVzcG9u"
    "c2USQQoETG9ncxIaLmVzY2FwZW1lbnQudjEuTG9nc1JlcXVlc3QaGy5lc2NhcGVtZW50LnYxLkxvZ3NS"
    "ZXNwb25zZTABMl8KClJ1blVwZGF0ZXMSUQoKUmVzY2hlZHVsZRIgLmVzY2FwZW1lbnQudjEuUmVzY2hl"
    "ZHVsZVJlcXVlc3QaIS5lc2NhcGVtZW50LnYxLlJlc2NoZWR1bGVSZXNwb25zZTKyAQoHU3RyZWFtcxJU"
    "CgtBcHBlbmRJdGVtcxIhLmVzY2FwZW1lbnQudjEuQXBwZW5kSXRlbXNSZXF1ZXN0GiIuZXNjYXBlbWVu"
    "dC52MS5BcHBlbmRJdGVtc1Jlc3BvbnNlElEKClJlYWRTdHJlYW0SIC5lc2NhcGVtZW50LnYxLlJlYWRT"
    "dHJlYW1SZXF1ZXN0GiEuZXNjYXBlbWVudC52MS5SZWFkU3RyZWFtUmVzcG9uc2UykAEKCVJ1bkxvb2t1"
    "cBI/CgRGaW5kEhouZXNjYXBlbWVudC52MS5GaW5kUmVxdWVzdBobLmVzY2FwZW1lbnQudjEuRmluZFJl"
    "c3BvbnNlEkIKBVdhdGNoEhsuZXNjYXBlbWVudC52MS5XYXRjaFJlcXVlc3QaHC5lc2NhcGVtZW50LnYx"
    "LldhdGNoUmVzcG9uc2UyqwEKD1dvcmtmbG93VXBkYXRlcxJFCgZVcGRhdGUSHC5lc2NhcGVtZW50LnYx"
    "LlNpZ25hbFJlcXVlc3QaHS5lc2NhcGVtZW50LnYxLlVwZGF0ZVJlc3BvbnNlElEKCkF3YWl0UmVwbHkS"
    "IC5lc2NhcGVtZW50LnYxLkF3YWl0UmVwbHlSZXF1ZXN0GiEuZXNjYXBlbWVudC52MS5Bd2FpdFJlcGx5"
    "UmVzcG9uc2VCO1o5Z2l0aHViLmNvbS9lc2NhcGVtZW50LWdvL3NjaGVkdWxlci93b3JrZXIvcmVtb3Rl"
    "L3JlbW90ZXBiYgZwcm90bzM="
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
